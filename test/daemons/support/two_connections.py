"""Write to a TLS connection whose peer has left, and then read from a healthy one. Prints what the read gets.

Usage: two_connections.py PEM [eventlet]
"""

import sys

if "eventlet" in sys.argv:
    import eventlet

    eventlet.monkey_patch()

import contextlib
import socket
import ssl
import threading

server = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
server.load_cert_chain(sys.argv[1])
client = ssl.create_default_context(cafile=sys.argv[1])


def connect():
    near, far = socket.socketpair()
    accepted = []
    thread = threading.Thread(target=lambda: accepted.append(server.wrap_socket(far, server_side=True)))
    thread.start()
    connection = client.wrap_socket(near, server_hostname="peer")
    thread.join()
    # This reads the session's tickets too, which would empty the queue later.
    accepted[0].send(b".")
    connection.recv(1)
    return connection, accepted[0]


(healthy, peer), (broken, gone) = connect(), connect()
gone.close()
threading.Timer(1, peer.send, [b"answer"]).start()
healthy.settimeout(60)
with contextlib.suppress(BrokenPipeError):
    broken.send(b".")
print(healthy.recv(6).decode())
