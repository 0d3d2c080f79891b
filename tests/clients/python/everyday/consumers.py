"""Failures of consumers, their groups and share groups."""

import asyncio
import os
import signal
import subprocess
import sys
import time

from confluent_kafka import (
    AcknowledgeType,
    KafkaError,
    KafkaException,
    ShareConsumer,
    TopicPartition,
)

from producers import IDEMPOTENT_PROCESSING
from support import (
    DEADLINE,
    WAIT,
    TestFailed,
    Unproven,
    await_assignment,
    case,
    child,
    child_command,
    configure_group,
    consumer,
    eventually,
    expect,
    next_message,
    receive,
    receive_and_close,
    run_other_program,
    send,
    settings,
    steps,
    wait,
)

TOPIC = "--topic orders:1:3"
SHORT_SESSIONS = f"{TOPIC} --config group.min.session.timeout.ms=1000"
MANUAL = {"enable.auto.commit": False}
KEEP_POLLING = "continue to poll after an error"
NEXT_OFFSET = "commit the offset of the last processed record plus one"


def commit(reader, offset):
    reader.commit(offsets=[TopicPartition("orders", 0, offset)], asynchronous=False)


# Commits


@case(TOPIC, "commit-too-low", ["each was one too low"], NEXT_OFFSET)
def commit_without_plus_one(fixed):
    send("orders", [b"a", b"b", b"c"])
    reader = consumer("orders", MANUAL)
    for _ in range(3):
        commit(reader, next_message(reader).offset() + fixed)
    reader.close()
    send("orders", [b"d"])
    expect(receive_and_close(consumer("orders", MANUAL), 1, DEADLINE), [b"d"])


@case(TOPIC, "records-skipped", ["committed before the records were fetched"], NEXT_OFFSET)
def commit_with_plus_two(fixed):
    send("orders", [b"a"])
    reader = consumer("orders", MANUAL)
    commit(reader, next_message(reader).offset() + (1 if fixed else 2))
    reader.close()
    send("orders", [b"b", b"c"])
    expect(receive_and_close(consumer("orders"), 1, DEADLINE), [b"b"])


@case(
    TOPIC,
    None,
    ["600 records in orders, and committed 500"],
    Unproven("poll in a loop until all records have arrived"),
)
def one_poll(fixed):
    """One poll returns max.poll.records."""
    from kafka import KafkaConsumer

    send("orders", [str(number) for number in range(600)])
    servers = settings("")["bootstrap.servers"]
    reader = KafkaConsumer(
        "orders", bootstrap_servers=servers, group_id="billing", auto_offset_reset="earliest"
    )
    count = 0
    while count < (600 if fixed else 1):
        count += sum(map(len, reader.poll(DEADLINE * 1000).values()))
    reader.close()
    expect(count, 600)


@case(TOPIC, "lag-left", ["failed with UNKNOWN_SERVER_ERROR"], "retry a commit that fails")
def ignored_commit_error(fixed):
    send("orders", [b"a"])
    reader = consumer("orders", MANUAL)
    next_message(reader)
    steps("fault OffsetCommit nth=1 error=UNKNOWN_SERVER_ERROR")
    try:
        commit(reader, 1)
    except KafkaException:
        if fixed:
            commit(reader, 1)
    expect(reader.committed([TopicPartition("orders", 0)], DEADLINE)[0].offset, 1)


def process_through_rebalance(continues):
    """Returns the values that a consumer processes if its first commit is rejected."""
    send("orders", [b"a", b"b"])
    steps("rebalance-mid-batch billing")
    reader, values = consumer("orders", MANUAL), []
    while b"b" not in values:
        message = next_message(reader)
        values.append(message.value())
        try:
            commit(reader, message.offset() + 1)
        except KafkaException:
            if not continues:
                break
    reader.close()
    return values


@case(
    TOPIC,
    "lag-left",
    ["failed with"],
    KEEP_POLLING,
    remaining=["records-redelivered", "member-evicted"],
)
def stop_after_failed_commit(fixed):
    expect(set(process_through_rebalance(continues=fixed)), {b"a", b"b"})


@case(
    TOPIC,
    "records-redelivered",
    ["failed with"],
    IDEMPOTENT_PROCESSING,
    remaining=["records-redelivered", "member-evicted"],
)
def redelivery(fixed):
    values = process_through_rebalance(continues=True)
    expect(list(dict.fromkeys(values)) if fixed else values, [b"a", b"b"])


# Consumers that stop


@case(
    TOPIC,
    "consumer-stopped",
    ["checker in group billing stopped fetching after fault"],
    Unproven(KEEP_POLLING),
)
def stop_after_outage(fixed):
    errors = []
    send("orders", [b"a"])
    reader = consumer(
        "orders",
        {"error_cb": lambda error: errors.append(error.code()), "reconnect.backoff.max.ms": 200},
    )
    next_message(reader)
    steps("brokers-down")
    eventually(lambda: reader.poll(0.1) is None and KafkaError._ALL_BROKERS_DOWN in errors)
    if not fixed:
        reader.unsubscribe()
    steps("heal")
    send("orders", [b"b"])
    expect(receive(reader, 1, wait(fixed)), [b"b"])


@case(TOPIC, "partition-not-fetched", ["paused"], Unproven("resume the partition"))
def paused_partition(fixed):
    reader = consumer("orders", {"fetch.wait.max.ms": 50})
    await_assignment(reader)
    reader.pause(reader.assignment())
    receive(reader, 1, 1)
    send("orders", [b"tea"])
    if fixed:
        reader.resume(reader.assignment())
    expect(receive(reader, 1, wait(fixed)), [b"tea"])


@case(
    TOPIC, "consumer-stuck", ["keeps returning to this record"], "skip a record that keeps failing"
)
def poison_record(fixed):
    send("orders", [b"1", b"x", b"2"])
    reader, numbers, failures = consumer("orders", MANUAL | {"fetch.wait.max.ms": 50}), [], 0
    while len(numbers) < 2 and failures < 6:
        message = next_message(reader)
        if message.value().isdigit():
            numbers.append(int(message.value()))
        else:
            failures += 1
            if not fixed or failures < 2:
                reader.seek(TopicPartition("orders", 0, message.offset()))
                continue
        commit(reader, message.offset() + 1)
    expect(numbers, [1, 2])


@case(
    TOPIC,
    "consumer-stuck",
    ["compressed with snappy"],
    "install the consumer's library for this codec",
)
def missing_codec(fixed):
    if not fixed:
        sys.modules["cramjam"] = None  # Makes its import fail.
    from aiokafka import AIOKafkaConsumer
    from aiokafka.errors import KafkaError as ConsumerError

    send("orders", [b"a" * 500], {"compression.type": "snappy"})

    async def main():
        servers = settings("")["bootstrap.servers"]
        async with AIOKafkaConsumer(
            "orders", bootstrap_servers=servers, group_id="billing", auto_offset_reset="earliest"
        ) as reader:
            for _ in range(8):
                try:
                    return (await reader.getone()).value
                except ConsumerError:
                    await asyncio.sleep(0.1)  # The application's backoff.

    expect(asyncio.run(main()), b"a" * 500)


@case(TOPIC, "fetch-held", ["waited", "fetch.min.bytes is 10000"], "reduce fetch.min.bytes")
def fetch_returns_after_the_timeout(fixed):
    """The consumer stays until its fetch returns, as kafka-go's Close does."""
    send("orders", [b"tea"])
    reader = consumer(
        "orders", {"fetch.min.bytes": 1 if fixed else 10_000, "fetch.wait.max.ms": 6000}
    )
    await_assignment(reader)
    values = receive(reader, 1, 3)
    time.sleep(0 if fixed else 5)
    reader.close()
    expect(values, [b"tea"])


# Membership


@case(TOPIC, "join-pending", ["JoinGroup request", "NOT_COORDINATOR"])
def rejected_join(_fixed):
    send("orders", [b"tea"])
    steps("fault JoinGroup skip=1 error=NOT_COORDINATOR")
    expect(receive(consumer("orders"), 1), [b"tea"])


@case(
    SHORT_SESSIONS,
    "poll-interval-exceeded",
    ["lag-left", "max.poll.interval.ms"],
    Unproven("take less time between polls"),
)
def commit_after_slow_handler(fixed):
    """The rejected commit and the lag are only consequences."""
    send("orders", [b"a", b"b"])
    reader = consumer("orders", MANUAL | {"session.timeout.ms": 3000, "max.poll.interval.ms": 3000})
    message = next_message(reader)
    time.sleep(0 if fixed else 5.5)  # The handler's work.
    try:
        commit(reader, message.offset() + 1)
    except KafkaException as error:
        raise TestFailed(error) from error
    finally:
        reader.close()


@child
def paused_process(fixed):
    reader = consumer("orders", MANUAL | {"session.timeout.ms": 60_000 if fixed else 2000})
    next_message(reader)
    os.kill(os.getpid(), signal.SIGSTOP)
    commit(reader, 1)
    reader.close()


@case(SHORT_SESSIONS, "member-evicted", ["no heartbeat"], "increase session.timeout.ms")
def long_pause(fixed):
    """The process pauses, as for a garbage collection or a debugger."""
    send("orders", [b"a"])
    process = subprocess.Popen(child_command(paused_process, fixed))
    os.waitpid(process.pid, os.WUNTRACED)
    steps("advance 5s")
    process.send_signal(signal.SIGCONT)
    expect(process.wait(DEADLINE), 0)


@case(
    f"{TOPIC} --topic payments:1:3",
    "subscriptions-differ",
    ["subscribe to different topics"],
    "give consumers of different topics their own group.id",
    needs="kafkajs",
)
def one_group_two_topics(fixed):
    run_other_program("two-topics", fixed)


@case(
    TOPIC,
    "records-skipped",
    ["latest offset"],
    "subscribe with fromBeginning: true",
    needs="kafkajs",
)
def kafkajs_starts_at_the_end(fixed):
    send("orders", [b"tea"])
    run_other_program("from-beginning", fixed)


# Share groups

SHARE = f"{TOPIC} --config group.share.min.record.lock.duration.ms=1000"


def share_consumer(starts_at_earliest=True, extra=None):
    if starts_at_earliest:
        configure_group("workers", "share.auto.offset.reset", "earliest")
    reader = ShareConsumer(settings("worker", {"group.id": "workers", **(extra or {})}))
    reader.subscribe(["orders"])
    return reader


def acquire(reader, seconds):
    """Returns the records of the first poll that has any."""
    messages = []
    eventually(lambda: messages.extend(reader.poll(0.2)) or messages, seconds)
    return messages


@case(
    SHARE,
    "records-skipped",
    ["share group workers skipped 1 record"],
    "set the group's share.auto.offset.reset to earliest before it starts",
)
def share_group_starts_at_the_end(fixed):
    send("orders", [b"tea"])
    expect(len(acquire(share_consumer(fixed), DEADLINE if fixed else 3 * WAIT)), 1)


@case(
    SHARE,
    "request-rejected",
    ["guess[records-released]", "lock of share group workers"],
    "increase the group's share.record.lock.duration.ms",
)
def share_lock_expires(fixed):
    send("orders", [b"tea"])
    configure_group("workers", "share.record.lock.duration.ms", "60000" if fixed else "2000")
    reader = share_consumer()
    messages = acquire(reader, DEADLINE)
    steps("advance 3s")  # The handler's work.
    expect(len(messages + acquire(reader, WAIT)), 1)


@case(SHARE, "records-archived", ["archived 1 record of orders-0 at offset 0 after 5 deliveries"])
def share_delivery_limit(_fixed):
    send("orders", [b"tea"])
    reader = share_consumer(extra={"share.acknowledgement.mode": "explicit"})
    for _ in range(5):
        for message in acquire(reader, DEADLINE):
            reader.acknowledge(message, AcknowledgeType.RELEASE)
        reader.commit_sync()
    expect(len(acquire(reader, 1)), 1)


@case(
    "--topic orders:2:3",
    "request-rejected",
    ["FENCED_INSTANCE_ID", "group.instance.id"],
    Unproven("give each consumer that runs at the same time its own group.instance.id"),
)
def shared_instance_id(fixed):
    """The second consumer replaces the first, for which that is a fatal error."""
    first = consumer("orders", {"group.instance.id": "one"}, "first")
    await_assignment(first)
    second = consumer("orders", {"group.instance.id": "two" if fixed else "one"}, "second")

    def share_partitions():
        for reader in (first, second):
            message = reader.poll(0.05)
            if message is not None and message.error() is not None:
                raise TestFailed(message.error())
        return len(first.assignment()) == len(second.assignment()) == 1

    expect(eventually(share_partitions, wait(fixed)), True)
    first.close()
    second.close()
