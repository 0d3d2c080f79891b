"""Tests whose only fault is their assertion. Each has several clients and partitions, and gets only facts."""

import time

from confluent_kafka import Consumer, TopicPartition
from confluent_kafka.admin import NewTopic

from consumers import acquire, share_consumer
from producers import transactional
from support import (
    DEADLINE,
    TestFailed,
    admin,
    await_assignment,
    case,
    consumer,
    eventually,
    producer,
    receive,
    receive_and_close,
    settings,
    steps,
)

TOPICS = "--topic orders:3:3 --topic invoices:3:3 --topic audit:2:3"
COUNT = 6


def unrelated(*keywords, **options):
    def register(function):
        def run(_fixed):
            function()
            raise TestFailed("the total is 21, not 22")

        return case(
            TOPICS,
            None,
            keywords,
            name=f"unrelated-{function.__name__.replace('_', '-')}",
            **options,
        )(run)

    return register


def write(topic="orders", client="shop", writer=None):
    writer = writer or producer({"enable.idempotence": True}, client)
    for number in range(COUNT):
        writer.produce(topic, f"{client}-{number}", partition=number % 2)
    writer.flush(DEADLINE)


def read(topic="orders", count=COUNT, **options):
    values = receive_and_close(consumer(topic, **options), count, DEADLINE)
    if len(values) != count:
        raise RuntimeError(f"the setup received {values}")


@unrelated("billing fetched 12 of the 12 records in orders, and committed 12", is_quick=True)
def two_producers():
    write()
    write(client="mobile")
    read(count=2 * COUNT)


@unrelated()
def two_members():
    readers = [consumer("orders", client=name) for name in ("alice", "bob")]
    values = []

    def poll_both():
        for reader in readers:
            values.extend(receive(reader, COUNT, 0.1))

    eventually(lambda: poll_both() or all(reader.assignment() for reader in readers))
    write()
    eventually(lambda: poll_both() or len(values) == COUNT)
    for reader in readers:
        reader.close()


@unrelated()
def second_group_reads_later():
    write()
    read()
    write(client="mobile")
    read(count=2 * COUNT, client="auditor", group="audit")


@unrelated()
def pipeline_with_unread_topic_and_idle_listener():
    idle = consumer("audit", client="listener", group="listeners")
    await_assignment(idle)
    write()
    read(client="service", group="service")
    write("invoices", "service")
    idle.close()


@unrelated()
def restarted_consumer():
    write()
    read()
    write(client="mobile")
    read()


@unrelated()
def transactions():
    writer = transactional()
    for end in (writer.abort_transaction, writer.commit_transaction):
        writer.begin_transaction()
        write(writer=writer)
        end(DEADLINE)
    read()


@unrelated()
def admin_client_and_standalone_consumer():
    client = admin()
    client.list_topics("optional", DEADLINE)
    client.create_topics([NewTopic("orders", 3, 3)])["orders"].exception(DEADLINE)
    write()
    reader = Consumer(settings("checker", {"group.id": "checker", "enable.auto.commit": False}))
    reader.assign([TopicPartition("orders", index, 0) for index in range(3)])
    receive_and_close(reader, COUNT, DEADLINE)


@unrelated()
def survived_faults():
    steps("lose-ack orders")
    write()
    steps("fail-over orders-0")
    write(client="mobile")
    read(count=2 * COUNT)


@unrelated()
def open_consumer_of_another_library():
    from kafka import KafkaConsumer

    write()
    servers = settings("")["bootstrap.servers"]
    reader = KafkaConsumer(
        "orders", bootstrap_servers=servers, group_id="billing", auto_offset_reset="earliest"
    )
    for _ in range(COUNT):
        next(reader)
    time.sleep(3)  # The test's other checks.


@unrelated("share group workers accepted 6 of the 6 records in orders")
def share_group():
    write()
    reader, messages = share_consumer(), []
    eventually(lambda: messages.extend(acquire(reader, 1)) or len(messages) == COUNT)
    reader.commit_sync()
    reader.close()
