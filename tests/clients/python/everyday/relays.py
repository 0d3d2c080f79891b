"""Relays that commit their input while their output is still being retried, and are killed."""

import json
import subprocess
from functools import partial

from confluent_kafka import KafkaException

from support import (
    DEADLINE,
    WAIT,
    Unproven,
    api,
    case,
    child,
    child_command,
    consumer,
    eventually,
    expect,
    other_program,
    producer,
    send,
    settings,
    steps,
    stored,
    wait_for,
)

TOPICS = "--topic in:1:3 --topic out:1:3 --fast"
AFTER_SENDS = "commit an offset only after the sends for its record have succeeded"
IF_AUTOMATIC = f"{AFTER_SENDS}; if commits are automatic,"
CERTAIN = [
    "group relay committed offset 2 of in-0, before the output of",
    "disconnected",
]


def is_committed():
    group = next((group for group in api("/v1/groups") if group["id"] == "relay"), None)
    return group is not None and any(offset["offset"] == 2 for offset in group["offsets"])


def kill_while_writes_fail(command):
    """Returns the output after a second process has had the chance to write it."""
    send("in", [b"tea", b"cake"], client="test")
    steps("not-enough-replicas out")
    with subprocess.Popen(command) as first:
        try:
            wait_for(lambda: any(fault["fired"] > 2 for fault in api("/v1/faults")))
            is_lost = eventually(is_committed, WAIT)
        finally:
            first.kill()
    steps("heal")
    with subprocess.Popen(command) as second:
        try:
            eventually(lambda: len(stored("out")) >= 2, WAIT if is_lost else DEADLINE)
            return stored("out")
        finally:
            second.kill()


def run_librdkafka(fixed, transform):
    reader = consumer(
        "in",
        {"auto.commit.interval.ms": 200, "enable.auto.offset.store": not fixed},
        "relay-in",
        "relay",
    )
    writer = producer({"enable.idempotence": True}, "relay-out")

    def on_delivery(error, message):
        if error is not None:
            raise KafkaException(error)
        if fixed:
            reader.store_offsets(message=message)

    while True:
        message = reader.poll(0.05)
        if message is not None and message.error() is None:
            writer.produce(
                "out",
                transform(message.value()),
                on_delivery=lambda error, _, source=message: on_delivery(error, source),
            )
        writer.poll(0)


@child
def copy_with_librdkafka(fixed):
    run_librdkafka(fixed, bytes)


@child
def convert_with_librdkafka(fixed):
    run_librdkafka(fixed, lambda value: json.dumps(value.decode()))


@child
def copy_with_kafka_python(fixed):
    from kafka import KafkaConsumer, KafkaProducer

    servers = {"bootstrap_servers": settings("")["bootstrap.servers"]}
    commits = {"enable_auto_commit": not fixed, "auto_commit_interval_ms": 200}
    reader = KafkaConsumer(
        "in", group_id="relay", auto_offset_reset="earliest", **servers, **commits
    )
    writer = KafkaProducer(**servers)
    while True:
        # This client never completes a rejoin for new metadata if a poll times out during it.
        results = [
            writer.send("out", record.value)
            for records in reader.poll(DEADLINE * 1000).values()
            for record in records
        ]
        if fixed and results:
            for result in results:
                result.get()
            reader.commit()


# With the fix, the second process reads the uncommitted input again.
relay_case = partial(case, TOPICS, "committed-before-ack", remaining=["records-redelivered"])
LIBRDKAFKA_FIX = f"{IF_AUTOMATIC} set enable.auto.offset.store=false and store the offsets yourself"


@relay_case(CERTAIN, LIBRDKAFKA_FIX)
def librdkafka_relay(fixed):
    expect(kill_while_writes_fail(child_command(copy_with_librdkafka, fixed)), ["tea", "cake"])


@relay_case(["committed offset 2 of in-0, possibly before"], Unproven(LIBRDKAFKA_FIX))
def converting_relay(fixed):
    """Only the exit of the two clients links the output with the input."""
    expect(
        kill_while_writes_fail(child_command(convert_with_librdkafka, fixed)), ['"tea"', '"cake"']
    )


@relay_case(
    CERTAIN,
    f"{IF_AUTOMATIC} set enable_auto_commit=False",
)
def kafka_python_relay(fixed):
    expect(kill_while_writes_fail(child_command(copy_with_kafka_python, fixed)), ["tea", "cake"])


@relay_case(
    CERTAIN,
    f"{IF_AUTOMATIC} set enable.auto.commit=false",
    name="java-relay",
    needs="java",
)
@relay_case(
    CERTAIN,
    f"{IF_AUTOMATIC} use kgo.DisableAutoCommit",
    name="franz-go-relay",
    needs="franz-go",
)
@relay_case(
    CERTAIN,
    AFTER_SENDS,
    name="kafkajs-relay",
    needs="kafkajs",
)
def relay_in_another_language(fixed):
    expect(kill_while_writes_fail(other_program("relay", *["--fixed"] * fixed)), ["tea", "cake"])
