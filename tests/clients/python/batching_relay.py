"""Relays batches from `in` to `out`. It is correct unless an option gives it a bug."""

import argparse
import contextlib
import os
import socket
import struct
import threading
import time
from concurrent.futures import ThreadPoolExecutor, as_completed

from confluent_kafka import Consumer, Producer
from confluent_kafka.admin import AdminClient, NewTopic

parser = argparse.ArgumentParser(description=__doc__)
parser.add_argument("--linger", type=float, default=0.3, help="the age at which a batch is sent")
parser.add_argument("--auto-commit-ms", type=int, help="bug: commit buffered records")
parser.add_argument("--eager", action="store_true", help="bug: commit past unfinished records")
parser.add_argument("--isolation", default="read_committed")
parser.add_argument("--slow", default="", help="the value of a record that takes two seconds")
parser.add_argument("--create", action="store_true", help="create `in` if it is missing")
parser.add_argument("--old-lookups", action="store_true", help="poll Metadata version 1 for `in`")
parser.add_argument("--file", action="store_true", help="write to a file instead of `out`")
parser.add_argument("--key", help="the key of every record in the output")
parser.add_argument("--source", default="in")
parser.add_argument("--target", default="out")
options = parser.parse_args()

kafka = {"bootstrap.servers": os.environ["KLAMM_BOOTSTRAP_SERVERS"]}
if options.create:
    admin = AdminClient(kafka)
    admin.create_topics([NewTopic("in", 1, 3)])["in"].exception()
settings = {
    "group.id": f"from-{options.source}",
    "auto.offset.reset": "earliest",
    "enable.auto.commit": options.auto_commit_ms is not None,
    "auto.commit.interval.ms": options.auto_commit_ms or 5000,
    "isolation.level": options.isolation,
}
consumer, producer, pool = Consumer(kafka | settings), Producer(kafka), ThreadPoolExecutor(4)


def next_batch():
    batch, due = [], float("inf")
    while (left := due - time.monotonic()) > 0:
        record = consumer.poll(min(left, 1))
        if record is not None and record.error() is None:
            batch.append(record)
            due = min(due, time.monotonic() + options.linger)
    return batch


def work(record):
    time.sleep(2 if record.value().decode() == options.slow else 0)
    return record


def exit_on_error(error, _record):
    if error:
        os._exit(1)


def write(record):
    if options.file:
        with open(f"{os.environ['KLAMM_RUN_DIR']}/rows", "ab") as rows:
            rows.write(record.value() + b"\n")
    else:
        producer.produce(options.target, record.value(), options.key, on_delivery=exit_on_error)
        producer.flush()


def look_up_source():
    """Sends Metadata version 1, which creates a missing topic. Exits if it has one partition."""
    host, port = kafka["bootstrap.servers"].split(",")[0].rsplit(":", 1)
    name = options.source.encode()
    request = struct.pack(">hhihih", 3, 1, 0, -1, 1, len(name)) + name
    while True:
        with contextlib.suppress(OSError), socket.create_connection((host, int(port))) as connection:
            connection.sendall(struct.pack(">i", len(request)) + request)
            connection.recv(1 << 16)
        topic = producer.list_topics().topics.get(options.source)
        if topic is not None and len(topic.partitions) == 1:
            os._exit(1)
        time.sleep(0.5)


if options.old_lookups:
    threading.Thread(target=look_up_source, daemon=True).start()
consumer.subscribe([options.source])
while True:
    records = next_batch()
    for done in as_completed([pool.submit(work, record) for record in records]):
        write(done.result())
        if options.eager:
            consumer.commit(done.result(), asynchronous=False)
    if options.auto_commit_ms is None:
        for last in {record.partition(): record for record in records}.values():
            consumer.commit(last, asynchronous=False)
