#!/usr/bin/python3
"""Send messages to a quorum queue, as OpenStack's services do, until FILE appears: messages.py FILE MOST_SECONDS.

Prints the longest time in seconds in which RabbitMQ confirmed none, and how many confirmed messages were lost.
"""

import re
import ssl
import sys
import time
from pathlib import Path

import kombu

with open("/etc/nova/nova.conf", encoding="utf-8") as file:
    NODES = re.search(r"^transport_url = rabbit://(.*)/", file.read(), re.M)[1].split(",")
TLS = NODES[0].endswith(":5671") and {"ca_certs": "/etc/ssl/openstack-ha/trust-controllers.pem", "cert_reqs": ssl.CERT_REQUIRED}
STOP, SECONDS = Path(sys.argv[1]), float(sys.argv[2])
# It expires by itself: a node that just left would hold up its deletion.
QUEUE = kombu.Queue(f"bench-{time.time():.0f}", durable=True, expires=SECONDS + 300, queue_arguments={"x-queue-type": "quorum"})


def is_sending():
    return time.monotonic() < END and not STOP.exists()


def connected(work, has_time):
    """work(connection), again with the next node after each failure, until it returns or time is up."""
    while has_time():
        options = {"confirm_publish": True, "max_retries": 1, "read_timeout": 3}
        try:
            with kombu.Connection(f"amqp://{NODES[0]}//", connect_timeout=2, ssl=TLS, transport_options=options) as connection:
                return work(connection)
        except Exception as error:  # whatever it is: nothing was confirmed
            print(f"{NODES[0].split('@')[1]}: {error}", file=sys.stderr)
            NODES.append(NODES.pop(0))
            time.sleep(0.3)
    return None


def send(connection):
    producer = connection.Producer()
    while is_sending():
        number = len(confirmed)
        producer.publish(number, routing_key=QUEUE.name, declare=[QUEUE], timeout=3, confirm_timeout=3)
        confirmed.append(time.monotonic())
        time.sleep(0.3)


def receive(connection):
    queue = QUEUE.bind(connection.default_channel)
    while message := queue.get():
        received.add(message.payload)
        message.ack()
    return True


END = time.monotonic() + SECONDS
confirmed, received = [time.monotonic()], set()
connected(send, is_sending)
times = [*confirmed, time.monotonic()]
if not connected(receive, lambda: time.monotonic() < times[-1] + 60):
    sys.exit("RabbitMQ gives no messages")
print(f"{max(b - a for a, b in zip(times, times[1:])):.1f} {len(set(range(1, len(confirmed))) - received)}")
