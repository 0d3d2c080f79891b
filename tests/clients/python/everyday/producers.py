"""Failures of producers and their transactions."""

import asyncio
import os
import threading
import time
from contextlib import suppress

from confluent_kafka import KafkaException, TopicPartition

from support import (
    DEADLINE,
    WAIT,
    TestFailed,
    Unproven,
    api,
    case,
    child,
    consumer,
    expect,
    in_child,
    next_message,
    producer,
    receive_and_close,
    run_other_program,
    send,
    settings,
    steps,
    stored,
    try_send,
    wait,
    wait_for,
)

REPLICATED = "--topic orders:1:3"
IDEMPOTENT_PROCESSING = "make processing idempotent, so that a repeated record has no effect"
REPLACE_PRODUCER = "close the producer, and create a new one"


def partition():
    return api("/v1/topics/orders")["partitions"][0]


@case(
    REPLICATED,
    "record-duplicated",
    ["not idempotent"],
    "set enable.idempotence=true",
    is_quick=True,
)
def lost_acknowledgement(fixed):
    steps("lose-ack orders")
    send("orders", [b"tea"], {"enable.idempotence": fixed})
    expect(stored("orders"), ["tea"])


KAFKAJS_IDEMPOTENCE = "create the producer with idempotent: true, and send with acks: -1"


def lost_acknowledgement_case(client, fix):
    name = f"{client}-lost-acknowledgement"
    return case(REPLICATED, "record-duplicated", ["not idempotent"], fix, name=name, needs=client)


@lost_acknowledgement_case("kafkajs", KAFKAJS_IDEMPOTENCE)
@lost_acknowledgement_case(
    "franz-go", "remove kgo.DisableIdempotentWrite, and keep the default of kgo.RequiredAcks"
)
@lost_acknowledgement_case(
    "sarama",
    "set Producer.Idempotent = true, Producer.RequiredAcks = sarama.WaitForAll"
    " and Net.MaxOpenRequests = 1",
)
def lost_acknowledgement_in_another_language(fixed):
    steps("lose-ack orders")
    run_other_program("send-order", fixed)
    expect(stored("orders"), ["tea"])


@case(
    REPLICATED,
    "record-duplicated",
    ["not idempotent"],
    "create the producer with enable_idempotence=True and acks='all'",
)
def kafka_python_lost_acknowledgement(fixed):
    from kafka import KafkaProducer

    steps("lose-ack orders")
    servers = settings("")["bootstrap.servers"]
    acks = "all" if fixed else 1
    writer = KafkaProducer(bootstrap_servers=servers, enable_idempotence=fixed, acks=acks)
    writer.send("orders", b"tea").get(DEADLINE)
    writer.close()
    expect(stored("orders"), ["tea"])


@case(
    "--brokers 1 --topic orders:1 --topic audit:1",
    "record-duplicated",
    ["orders-0", "NOT_ENOUGH_REPLICAS for another partition of the request"],
    KAFKAJS_IDEMPOTENCE,
    needs="kafkajs",
)
def kafkajs_partly_rejected_request(fixed):
    """KafkaJS sends the whole request again, including the records that were acknowledged."""
    steps("fault Produce topic=audit first=1 error=NOT_ENOUGH_REPLICAS")
    run_other_program("send-to-two-topics", fixed)
    expect(stored("orders"), ["tea"])


@case(REPLICATED, "record-lost", ["acks=1"], KAFKAJS_IDEMPOTENCE, needs="kafkajs")
def kafkajs_weak_acknowledgement(fixed):
    steps("lose-unreplicated-records orders-0")
    run_other_program("send-order", fixed)
    expect(stored("orders"), ["tea"])


@case(
    REPLICATED,
    "record-duplicated",
    ["the application sent the record again"],
    IDEMPOTENT_PROCESSING,
    remaining=["record-duplicated"],
)
def resend_after_timeout(fixed):
    """The producer gives up, and the application sends the record again."""
    steps("fault Produce nth=1 do=drop-response")
    if (
        try_send(
            "orders",
            [b"tea"],
            {"retries": 0, "socket.timeout.ms": 1000, "message.timeout.ms": 2000},
            seconds=DEADLINE,
        )
        == 0
    ):
        send("orders", [b"tea"])
    values = stored("orders")
    expect(list(dict.fromkeys(values)) if fixed else values, ["tea"])


@case(REPLICATED, "records-reordered", ["before the retry"], "set enable.idempotence=true")
def retry_after_later_batch(fixed):
    """The first request is slow, so that the other two are in flight together."""
    steps("fault Produce nth=1 delay=500ms", "fault Produce nth=1 error=NOT_ENOUGH_REPLICAS")
    send("orders", [b"a", b"b", b"c"], {"enable.idempotence": fixed, "batch.num.messages": 1})
    expect(stored("orders"), ["a", "b", "c"])


@case(
    REPLICATED,
    "records-reordered",
    ["the application sent the record again"],
    "send a failed record again before you send later ones",
)
def resend_after_later_record(fixed):
    """The producer is idempotent, and has one request in flight."""
    steps("fault Produce nth=1 error=INVALID_RECORD")
    writer, pending = producer({"enable.idempotence": True, "max.in.flight": 1}), [b"a", b"b"]

    def on_delivery(error, message):
        if error is not None:
            pending.insert(0 if fixed else len(pending), message.value())

    while pending:
        writer.produce("orders", pending.pop(0), on_delivery=on_delivery)
        writer.flush(DEADLINE)
    expect(stored("orders"), ["a", "b"])


@case(
    REPLICATED, "record-not-retried", ["first batch"], "set max.in.flight.requests.per.connection=1"
)
def first_batch_overtaken(fixed):
    steps("fault Produce nth=1 error=NOT_ENOUGH_REPLICAS")
    in_flight = {"max.in.flight.requests.per.connection": 1 if fixed else 5}
    send(
        "orders",
        [b"a", b"b", b"c"],
        {"enable.idempotence": True, "batch.num.messages": 1, **in_flight},
    )
    expect(stored("orders"), ["a", "b", "c"])


@case(
    REPLICATED,
    "record-not-retried",
    ["no retry arrived"],
    "wait for the result of every send, and send a failed record again",
)
def ignored_send_error(fixed):
    steps("fault Produce nth=1 error=UNKNOWN_SERVER_ERROR")
    if try_send("orders", [b"tea"], seconds=DEADLINE) == 0 and fixed:
        send("orders", [b"tea"])
    expect(stored("orders"), ["tea"])


@case(
    "--topic orders:1",
    "record-not-retried",
    ["no retry arrived"],
    "wait for the result of every send, and handle a record that the broker rejects",
    remaining=["record-not-retried"],
)
def ignored_rejection(fixed):
    steps("fault Produce nth=1 error=INVALID_RECORD")
    was_rejected = try_send("orders", [b"tea"], seconds=DEADLINE) == 0
    reported = ["tea"] if was_rejected and fixed else []
    expect(stored("orders") + reported, ["tea"])


@case(REPLICATED, "record-lost", ["acks=1"], "set acks=all and enable.idempotence=true")
def weak_acknowledgement(fixed):
    steps("lose-unreplicated-records orders-0")
    send("orders", [b"tea"], {"acks": "all", "enable.idempotence": True} if fixed else {"acks": 1})
    expect(stored("orders"), ["tea"])


@case("--topic orders:1:1", "record-lost", ["acks=all"], "give the topic 3 replicas", REPLICATED)
def power_loss_of_only_replica(_fixed):
    send("orders", [b"tea"], {"enable.idempotence": True})
    before = partition()
    steps(f"power-loss {before['leader']}", "advance 15s", f"start {before['leader']}")
    wait_for(
        lambda: (
            partition()["leader"] is not None
            and partition()["leader_epoch"] > before["leader_epoch"]
        )
    )
    expect(stored("orders"), ["tea"])


@case(
    "--topic orders:1:2:unclean.leader.election.enable=true,min.insync.replicas=1",
    "record-lost",
    ["acks=all"],
    "set unclean.leader.election.enable=false",
    "--topic orders:1:2:min.insync.replicas=1",
)
def unclean_election(fixed):
    """The only replica with the record is down for a while."""
    leader, follower = partition()["replicas"]
    steps(f"stop {follower}")
    send("orders", [b"tea"], {"enable.idempotence": True})
    steps(f"stop {leader}", f"start {follower}", "advance 15s")
    if not fixed:
        wait_for(lambda: partition()["leader"] == follower)
    steps(f"start {leader}")
    wait_for(lambda: len(partition()["isr"]) == 2)
    expect(stored("orders"), ["tea"])


@case(
    "--topic orders:1:1:retention.ms=500 --config log.retention.check.interval.ms=100",
    "records-expired",
    ["retention.ms applied"],
    "increase the topic's retention",
    "--topic orders:1:1:retention.ms=600000 --config log.retention.check.interval.ms=100",
)
def short_retention(fixed):
    send("orders", [b"tea"])
    steps("advance 2s")
    expect(receive_and_close(consumer("orders"), 1, wait(fixed)), [b"tea"])


@case(
    "--topic orders:1",
    "records-expired",
    ["in seconds"],
    "set each record's timestamp to the current time in milliseconds",
)
def first_retention_check(fixed):
    """A broker first applies retention 30 s after its start."""
    writer = producer()
    writer.produce("orders", b"tea", timestamp=int(time.time() * (1000 if fixed else 1)))
    writer.flush(DEADLINE)
    steps("advance 31s")
    expect(receive_and_close(consumer("orders"), 1, wait(fixed)), [b"tea"])


@case(
    "--topic orders:6",
    "key-split",
    ["shop wrote it to orders-", "payments to orders-"],
    Unproven("use the same partitioner in every producer"),
    is_quick=True,
)
def two_partitioners(fixed):
    """One producer hashes keys as the Java client does."""
    partitions = set()
    for client, partitioner in [
        ("shop", "murmur2_random"),
        ("payments", "murmur2_random" if fixed else "consistent_random"),
    ]:
        writer = producer({"partitioner": partitioner}, client)
        writer.produce(
            "orders",
            client,
            key="order-1",
            on_delivery=lambda _, message: partitions.add(message.partition()),
        )
        writer.flush(DEADLINE)
    expect(len(partitions), 1)


@case(
    "--topic orders:1:1",
    "request-rejected",
    ["sequence number 2, and the expected one is 1"],
    Unproven(REPLACE_PRODUCER),
)
def sequence_gap(fixed):
    """aiokafka skips a sequence number when a batch expires while its partition has no leader."""
    from aiokafka import AIOKafkaProducer
    from aiokafka.errors import KafkaError

    def new_producer():
        return AIOKafkaProducer(
            bootstrap_servers=settings("")["bootstrap.servers"],
            enable_idempotence=True,
            request_timeout_ms=2000,
        )

    async def main():
        writer = new_producer()
        await writer.start()
        await writer.send_and_wait("orders", b"before")
        leader = partition()["leader"]
        await asyncio.to_thread(steps, f"stop {leader}")
        with suppress(KafkaError):
            await writer.send_and_wait("orders", b"during")
        await asyncio.to_thread(steps, f"start {leader}")
        await asyncio.to_thread(wait_for, lambda: partition()["leader"] == leader)
        await writer.client.force_metadata_update()
        try:
            await writer.send_and_wait("orders", b"after")
        except KafkaError as error:
            if not fixed:
                raise TestFailed(repr(error)) from error
            async with new_producer() as replacement:
                await replacement.send_and_wait("orders", b"after")
        finally:
            await writer.stop()

    asyncio.run(main())


@case(REPLICATED, None, ["orders got 12 records", "take all brokers down"])
def producer_stops_after_error(_fixed):
    """The application treats a lost connection as fatal."""
    errors = []
    writer = producer(
        {"enable.idempotence": True, "log.connection.close": True, "error_cb": errors.append}
    )
    for number in range(20):
        if number == 12:
            steps("brokers-down")
            wait_for(lambda: writer.poll(0.1) and errors)
            steps("heal")
        if not errors:
            writer.produce("orders", str(number))
            writer.flush(DEADLINE)
            time.sleep(0.15)  # The application's work.
    steps("advance 5s")
    expect(len(stored("orders")), 20)


# Transactions


def transactional(extra=None, transactional_id="shop-1", client="shop"):
    writer = producer({"transactional.id": transactional_id, **(extra or {})}, client)
    writer.init_transactions(DEADLINE)
    return writer


def begin(writer, value=b"tea"):
    writer.begin_transaction()
    writer.produce("orders", value)
    writer.flush(DEADLINE)


def try_commit(writer):
    with suppress(KafkaException):
        writer.commit_transaction(DEADLINE)
        return True
    return False


@child
def script_with_transaction(fixed):
    writer = transactional()
    begin(writer)
    if fixed:
        writer.commit_transaction(DEADLINE)
    os._exit(0)


@case(
    REPLICATED,
    "transaction-left-open",
    ["disconnected without committing"],
    "commit or abort the transaction before the producer exits",
)
def transaction_not_ended(fixed):
    in_child(script_with_transaction, fixed)
    expect(receive_and_close(consumer("orders"), 1, wait(fixed)), [b"tea"])


@case(REPLICATED, "transaction-left-open", ["timed out"], "increase transaction.timeout.ms")
def slow_transaction(fixed):
    writer = transactional({"transaction.timeout.ms": 120_000 if fixed else 10_000})
    begin(writer)
    steps("advance 30s")
    expect(try_commit(writer), True)


@case(
    REPLICATED,
    "producer-fenced",
    ["its transaction timed out"],
    REPLACE_PRODUCER,
    remaining=["transaction-left-open"],
)
def fenced_after_timeout(fixed):
    writer = transactional()
    begin(writer)
    steps("time-out-transaction shop-1")
    has_committed = try_commit(writer)
    if fixed and not has_committed:
        writer = transactional()
        begin(writer)
        has_committed = try_commit(writer)
    expect(has_committed, True)


@case(
    REPLICATED,
    "producer-fenced",
    ["shop received"],
    "give each producer that runs at the same time its own transactional.id",
)
def shared_transactional_id(fixed):
    writer = transactional()
    begin(writer)
    transactional(transactional_id="shop-2" if fixed else "shop-1", client="other")
    expect(try_commit(writer), True)


@case(
    REPLICATED, "aborted-records-read", ["read_uncommitted"], "set isolation.level=read_committed"
)
def aborted_record_is_read(fixed):
    writer = transactional()
    begin(writer, b"aborted")
    writer.abort_transaction(DEADLINE)
    begin(writer)
    writer.commit_transaction(DEADLINE)
    reader = consumer(
        "orders", {"isolation.level": "read_committed" if fixed else "read_uncommitted"}
    )
    expect(receive_and_close(reader, 1, DEADLINE), [b"tea"])


@case(f"{REPLICATED} --topic in:1:3", "producer-stopped", ["AddOffsetsToTxn", "5511"])
def offsets_never_sent(_fixed):
    """The producer finds no group coordinator, as in librdkafka's hang."""
    send("in", [b"tea"])
    reader = consumer("in", {"enable.auto.commit": False})
    next_message(reader)
    writer = transactional()
    begin(writer)
    steps("fault FindCoordinator client=shop do=hold")
    if not finishes(
        lambda: writer.send_offsets_to_transaction(
            [TopicPartition("in", 0, 1)], reader.consumer_group_metadata(), DEADLINE
        )
    ):
        raise TestFailed("the call did not return")


def finishes(function):
    thread = threading.Thread(target=function, daemon=True)
    thread.start()
    thread.join(WAIT)
    return not thread.is_alive()
