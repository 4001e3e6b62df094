"""Try a port of this host as a client without credentials. Usage: strangers.py KIND:ADDRESS:PORT...

Prints what let such a client in.
"""

import contextlib
import socket
import ssl
import subprocess
import sys

TLS = "/etc/ssl/openstack-ha"
CONTROLLERS = f"{TLS}/trust-controllers.pem"
REQUEST = b"GET /v2/images HTTP/1.0\r\n\r\n"


def connect(where):
    return socket.create_connection(where, 20)


def secured(connection, where, identity=None):
    context = ssl.create_default_context(cafile=f"{TLS}/trust-hosts.pem")
    if identity:
        context.load_cert_chain(identity)
    return context.wrap_socket(connection, server_hostname=where[0])


def is_cut(connection, where, identity=None):
    """With TLS 1.3, the server's refusal comes after the handshake. One that has accepted waits, or greets."""
    try:
        return not secured(connection, where, identity).recv(1)
    except ssl.SSLError as error:
        return "ALERT" in error.reason or "EOF" in error.reason
    except ConnectionError:
        return True
    except TimeoutError:
        return False


def certificate(where):
    return is_cut(connect(where), where)


def controller(where):
    return certificate(where) and is_cut(connect(where), where, f"{TLS}/host-root.pem")


def token(where):
    path = {5000: b"/v3/users", 8774: b"/v2.1/servers", 8775: b"/latest/meta-data/", 8776: b"/v3/volumes", 9696: b"/v2.0/ports"}
    path |= {8004: b"/v1/x/stacks", 9311: b"/v1/secrets"}
    clear = connect(where)
    clear.sendall(REQUEST)
    with contextlib.suppress(ConnectionError):
        if clear.recv(4) == b"HTTP":
            return False
    connection = secured(connect(where), where)
    connection.sendall(REQUEST.replace(b"/v2/images", path.get(where[1], b"/v2/images")))
    return connection.recv(12)[9:] == (b"400" if where[1] == 8775 else b"401")


def said(*command):
    return subprocess.run(command, capture_output=True, check=False, text=True, stdin=subprocess.DEVNULL).stderr


def sql(where):
    login = ["mariadb", "--no-defaults", "-h", where[0], "-unova", "-pwrong"]
    return "ERROR 3159" in said(*login, "--skip-ssl") and "ERROR 1045" in said(*login, f"--ssl-ca={CONTROLLERS}")


def amqp(where):
    login = "import amqp; amqp.Connection('%s:%d', '%s', 'guest', ssl={'ca_certs': '%s', 'cert_reqs': 2}).connect()"
    return all("ACCESS_REFUSED" in said("python3", "-c", login % (*where, user, CONTROLLERS)) for user in ("guest", "nova"))


def ssh(where):
    return "Permission denied (publickey)" in said("ssh", "-oStrictHostKeyChecking=no", "-oUserKnownHostsFile=/dev/null", where[0], "true")


def ceph(where):
    if connect(where).recv(8) != b"ceph v2\n":
        return False
    if where[1] != 3300:
        return True
    # Even the administrator gets nothing in clear text.
    ask = ["ceph", "--connect-timeout=20", "-m", f"v2:{where[0]}:3300", "fsid"]
    return all("errno" in said(*ask, option) for option in ("--ms-mon-client-mode=crc", "--key=AQAAAAAAAAAAABAAAAAAAAAAAAAAAAAAAAAAAA=="))


def vnc(where):
    connection = connect(where)
    connection.sendall(connection.recv(12))
    # VeNCrypt 0.2 with X.509, and nothing else.
    for offer, answer in ((b"\x01\x13", b"\x13"), (b"\0\2", b"\0\2"), (b"\0\1\0\0\1\4", b"\0\0\1\4"), (b"\1", b"")):
        if connection.recv(len(offer)) != offer:
            return False
        connection.sendall(answer)
    return is_cut(connection, where)


for each in sys.argv[1:]:
    kind, address, port = each.split(":")
    try:
        if not globals()[kind]((address, int(port))):
            print(each)
    except ConnectionResetError:
        # The proxy of a daemon that doesn't run, such as a manager on standby.
        continue
    except OSError as error:
        print(each, error)
