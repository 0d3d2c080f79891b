"""Relays from `in` to `out` for `tests/it/explore_scenario.rs`: `scenario_relay.py BEHAVIOUR`."""

import json
import os
import sys
import time
from contextlib import suppress

from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition

BEHAVIOUR = sys.argv[1]
KAFKA = {"bootstrap.servers": os.environ["KLAMM_BOOTSTRAP_SERVERS"], "log_level": 0}
producer = Producer(KAFKA | {"message.timeout.ms": 5000, "enable.idempotence": True})
consumer = Consumer(
    KAFKA
    | {
        "group.id": "relay",
        "auto.offset.reset": "earliest",
        "enable.auto.commit": BEHAVIOUR in ("drops", "slow-commits"),
        "auto.commit.interval.ms": 150_000 if BEHAVIOUR == "slow-commits" else 5000,
    }
)


def deliver(value):
    """Sends a record until it is acknowledged."""
    errors = [True]
    while errors[-1]:
        producer.produce("out", value, on_delivery=lambda error, _: errors.append(error))
        producer.flush()


def parse(record):
    """Returns the record's order, or `None` for one that is to be skipped."""
    try:
        return json.loads(record.value())["order"]
    except (TypeError, ValueError):
        while BEHAVIOUR == "stalls":
            time.sleep(1000)
        return None


if BEHAVIOUR == "own-offsets":
    partitions = consumer.list_topics("in").topics["in"].partitions
    consumer.assign([TopicPartition("in", index, 0) for index in partitions])
else:
    consumer.subscribe(["in"])
total = 0
while True:
    record = consumer.poll(0.5)
    producer.poll(0)
    if record is None or record.error() or (order := parse(record)) is None:
        continue
    total += order
    if BEHAVIOUR == "drops":
        producer.produce("out", record.value())
    elif BEHAVIOUR == "lineage":
        deliver(json.dumps({"order": order, "source": record.offset()}))
    else:
        deliver(f"total {total}" if BEHAVIOUR == "total" else record.value())
    if BEHAVIOUR in ("safe", "total", "stalls", "lineage"):
        with suppress(KafkaException):
            consumer.commit(record, asynchronous=False)
