"""Services for the tests of the advice of `klamm explore`: advised_services.py NAME [--fixed]"""

import json
import os
import sys
from pathlib import Path

from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition

KAFKA = {"bootstrap.servers": os.environ["KLAMM_BOOTSTRAP_SERVERS"]}
RUN_DIR = Path(os.environ["KLAMM_RUN_DIR"])
IS_FIXED = "--fixed" in sys.argv
consumer = Consumer(
    KAFKA | {"group.id": "app", "auto.offset.reset": "earliest", "enable.auto.commit": False}
)


def records(commits=True):
    consumer.subscribe(["in", "retry"])
    while True:
        record = consumer.poll(1)
        if record is None or record.error():
            continue
        yield record
        try:
            if commits:
                consumer.commit(message=record, asynchronous=False)
        except KafkaException as error:
            print(error)


def send(producer, record, topic="out"):
    """Returns whether the broker has acknowledged the record."""
    errors = []
    producer.produce(topic, record.value(), "k", on_delivery=lambda error, _: errors.append(error))
    producer.flush()
    return errors[0] is None


def mark_as_seen(record):
    """Returns whether the record is new."""
    marker = RUN_DIR / str(record.offset())
    is_new = not marker.exists()
    marker.touch()
    return is_new


def offsets_outside():
    producer = Producer(KAFKA | {"transactional.id": "app"})
    producer.init_transactions()
    for record in records(commits=not IS_FIXED):
        producer.begin_transaction()
        producer.produce("out", record.value())
        if IS_FIXED:
            offsets = [TopicPartition("in", 0, record.offset() + 1)]
            producer.send_offsets_to_transaction(offsets, consumer.consumer_group_metadata())
        producer.commit_transaction()


def double_charge():
    total = 0
    for record in records():
        if mark_as_seen(record) or not IS_FIXED:
            total += 10
            (RUN_DIR / "new").write_text(json.dumps({"account": "a", "total": total}))
            (RUN_DIR / "new").replace(RUN_DIR / "balance")


def unchecked_send():
    """Passes each record through a retry topic, and checks only the sends to that."""
    producer = Producer(KAFKA | {"message.timeout.ms": 10_000})
    for record in records():
        topic = "retry" if record.topic() == "in" else "out"
        while not send(producer, record, topic) and (IS_FIXED or topic == "retry"):
            pass


def marks_before_sending():
    """Commits correctly, but skips a redelivered record that it has never sent."""
    producer = Producer(KAFKA)
    for record in records():
        if mark_as_seen(record):
            assert send(producer, record)


globals()[sys.argv[1]]()
