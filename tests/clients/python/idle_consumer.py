"""Polls the empty topic `idle` for the given number of seconds, for the benchmark of virtual time."""

import os
import sys
import time

from confluent_kafka import Consumer

consumer = Consumer({"bootstrap.servers": os.environ["KLAMM_BOOTSTRAP_SERVERS"], "group.id": "idle"})
consumer.subscribe(["idle"])
end = time.monotonic() + int(sys.argv[1])
while time.monotonic() < end:
    consumer.poll(1)
assert consumer.assignment(), "the consumer has no partitions"
consumer.close()
