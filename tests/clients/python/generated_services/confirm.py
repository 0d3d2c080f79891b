"""Checks by random kills under load that exactly the lossy designs lose records.

It does not use `klamm explore`. A record is lost if the service is dead, the record's offset is
committed, and the output does not have it.
"""

import argparse
import json
import os
import random
import subprocess
import sys
import time
import urllib.request

from confluent_kafka import Consumer, Producer, TopicPartition

from design import generate, seeds
from sweep import SERVICE, executable

PARTITIONS = 2
RECORDS_PER_SECOND = 20
TIMEOUT = 30
# The longest wait for a commit, which may follow a full buffer of slow records.
COMMIT_TIMEOUT = 300


class Load:
    """The input and the output of a service. Order N is in partition N % 2, at offset N // 2."""

    def __init__(self, rng):
        kafka = {"bootstrap.servers": os.environ["KLAMM_BOOTSTRAP_SERVERS"]}
        self.rng = rng
        self.producer = Producer(kafka | {"enable.idempotence": True, "linger.ms": 0})
        self.group = Consumer(kafka | {"group.id": "relay", "enable.auto.commit": False})
        self.reader = kafka | {"group.id": "reader", "enable.partition.eof": True}
        self.sent = 0

    def send_next(self):
        time.sleep(self.rng.expovariate(RECORDS_PER_SECOND))
        value = json.dumps({"order": self.sent})
        self.producer.produce("in", value, partition=self.sent % PARTITIONS)
        self.producer.poll(0)
        self.sent += 1

    def committed_orders(self):
        partitions = [TopicPartition("in", index) for index in range(PARTITIONS)]
        orders = set()
        for commit in self.group.committed(partitions, TIMEOUT):
            orders.update(range(commit.partition, commit.offset * PARTITIONS, PARTITIONS))
        return orders

    def written_orders(self):
        reader = Consumer(self.reader)
        reader.assign([TopicPartition("out", index, 0) for index in range(PARTITIONS)])
        orders, finished = set(), set()
        while len(finished) < PARTITIONS:
            record = reader.poll(TIMEOUT)
            assert record is not None, "timed out reading the output"
            if error := record.error():
                assert error.name() == "_PARTITION_EOF", error
                finished.add(record.partition())
            else:
                orders.add(json.loads(record.value())["order"])
        reader.close()
        return orders


def reject_next_write():
    url = os.environ["KLAMM_HTTP_URL"] + "/v1/faults"
    urllib.request.urlopen(url, b"reject-produce out", TIMEOUT).close()


def run_and_kill(seed, load, rng):
    """Runs the service for a random time, and in most runs also until its next commit."""
    # A static member replaces its predecessor without waiting for the session timeout.
    service = subprocess.Popen([sys.executable, SERVICE, str(seed), "group.instance.id=relay"])
    try:
        deadline = time.monotonic() + rng.uniform(1, 8)
        while time.monotonic() < deadline:
            load.send_next()
        if rng.random() < 0.75:
            before = load.committed_orders()
            while service.poll() is None and load.committed_orders() == before:
                assert time.monotonic() < deadline + COMMIT_TIMEOUT, "the service does not commit"
                load.send_next()
    finally:
        service.kill()
        service.wait()


def confirm(seed, max_kills):
    design, rng = generate(seed), random.Random(seed)
    load = Load(rng)
    for kills in range(1, max_kills + 1):
        # No kill reveals a service that waits for each send and ignores its error.
        if kills == max_kills // 2:
            reject_next_write()
        run_and_kill(seed, load, rng)
        # The broker may not have read the last requests yet.
        time.sleep(1)
        committed = load.committed_orders()
        lost = committed - load.written_orders()
        if lost:
            break
    load.producer.flush(TIMEOUT)
    is_confirmed = bool(committed) and bool(lost) == bool(design.bugs())
    verdict = "confirmed" if is_confirmed else "UNCONFIRMED"
    print(f"{seed} {verdict} kills={kills} committed={len(committed)} lost={len(lost)} {design}")
    return is_confirmed


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("klamm", type=executable)
    parser.add_argument("seeds", type=seeds, help="such as 1..10,15")
    parser.add_argument("--kills", type=int, default=12)
    parser.add_argument("--real-time", action="store_true")
    parser.add_argument("--in-cluster", action="store_true", help=argparse.SUPPRESS)
    arguments = parser.parse_args()
    if arguments.in_cluster:
        return 0 if confirm(arguments.seeds[0], arguments.kills) else 1

    cluster = [arguments.klamm, "run", "--http", "0", "--brokers", "1"]
    cluster += ["--topic", f"in:{PARTITIONS}", "--topic", f"out:{PARTITIONS}"]
    if not arguments.real_time:
        cluster.append("--virtual-time")
    codes = []
    for seed in arguments.seeds:
        script = [sys.executable, __file__, arguments.klamm, str(seed), "--in-cluster"]
        command = [*cluster, "--", *script, "--kills", str(arguments.kills)]
        codes.append(subprocess.call(command, env=os.environ | {"KLAMM_REPORT": "0"}))
    return 1 if any(codes) else 0


if __name__ == "__main__":
    sys.exit(main())
