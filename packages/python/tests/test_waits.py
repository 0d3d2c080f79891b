"""Tests of the waits for records and groups, with librdkafka and its default client id."""

import contextlib
import queue
import threading

import pytest
from confluent_kafka import OFFSET_END, Consumer, Producer

from klamm import ExpectationError, RefusedError, WaitTimeoutError

pytestmark = pytest.mark.klamm(topics=["t:3:3"])

PROTOCOLS = {
    "eager": {"heartbeat.interval.ms": 100},
    "cooperative": {
        "heartbeat.interval.ms": 100,
        "partition.assignment.strategy": "cooperative-sticky",
    },
    "consumer": {"group.protocol": "consumer"},
}


@contextlib.contextmanager
def consumer(klamm, group, received, config=None, **callbacks):
    """Runs a consumer that starts at the latest offset, and adds its values to a queue."""
    config = {"bootstrap.servers": klamm.bootstrap_servers, "group.id": group} | (config or {})
    client = Consumer({"fetch.wait.max.ms": 50, "auto.commit.interval.ms": 50} | config)
    client.subscribe(["t"], **callbacks)
    stop = threading.Event()

    def run():
        while not stop.is_set():
            if record := client.poll(0.02):
                received.put(record.value())
        client.close()

    thread = threading.Thread(target=run)
    thread.start()
    try:
        yield
    finally:
        stop.set()
        thread.join()


@pytest.fixture
def send(klamm):
    """Writes a value to each partition, with a producer that is already connected."""
    producer = Producer({"bootstrap.servers": klamm.bootstrap_servers, "linger.ms": 0})

    def send(value):
        for partition in range(3):
            producer.produce("t", value, partition=partition)
        assert producer.flush(30) == 0

    send("old")
    return send


def take(received):
    return [received.get(timeout=30) for _ in range(3)]


@pytest.mark.parametrize("protocol", PROTOCOLS)
def test_two_groups_receive_the_records_that_follow_the_wait(klamm, send, protocol):
    received = {"a": queue.Queue(), "b": queue.Queue()}
    with (
        consumer(klamm, "a", received["a"], PROTOCOLS[protocol]),
        consumer(klamm, "b", received["b"], PROTOCOLS[protocol]),
    ):
        klamm.wait_until_consuming("a", "t")
        klamm.wait_until_consuming("b", "t")
        send("new")
        assert take(received["a"]) == take(received["b"]) == [b"new"] * 3
        klamm.wait_until_caught_up("a")
        assert [offset.offset for offset in klamm.group("a").offsets] == [2, 2, 2]
    records = [(record.partition, record.value) for record in klamm.wait_for_records("t", 6)]
    assert records == [(partition, value) for partition in range(3) for value in ["old", "new"]]


@pytest.mark.klamm(topics=["t:3:3"], fast=True)
@pytest.mark.parametrize("protocol", PROTOCOLS)
def test_group_receives_the_records_that_follow_a_rebalance(klamm, send, protocol):
    received = queue.Queue()
    with consumer(klamm, "g", received, PROTOCOLS[protocol]):
        klamm.wait_until_consuming("g", "t")
        with consumer(klamm, "g", received, PROTOCOLS[protocol]):
            klamm.wait_until(lambda: len(klamm.group("g").members) == 2)
            klamm.wait_until_consuming("g", "t")
            send("new")
            assert take(received) == [b"new"] * 3


def test_fetches_of_another_group_do_not_satisfy_the_wait(klamm, send):
    received, assigned, proceed = queue.Queue(), threading.Event(), threading.Event()

    def block(_consumer, _partitions):
        assigned.set()
        proceed.wait(30)

    with consumer(klamm, "running", queue.Queue()):
        klamm.wait_until_consuming("running", "t")
        with consumer(klamm, "slow", received, on_assign=block):
            assert assigned.wait(30)
            with pytest.raises(RefusedError, match=r"Give each consumer its own client\.id"):
                klamm.wait_until_consuming("slow", "t", timeout="1s")
            proceed.set()
            klamm.wait_until_consuming("slow", "t")
            send("new")
            assert take(received) == [b"new"] * 3


def test_consumer_that_seeks_is_recognized_by_its_client_id(klamm, send):
    def seek_to_end(client, partitions):
        for partition in partitions:
            partition.offset = OFFSET_END
        client.assign(partitions)

    received = queue.Queue()
    with consumer(klamm, "g", received, {"client.id": "shop"}, on_assign=seek_to_end):
        klamm.wait_until_consuming("g", "t")
        send("new")
        assert take(received) == [b"new"] * 3


def test_timeout_of_a_condition_shows_the_committed_offsets(klamm):
    klamm.run("consumer c group=g; commit c t-1 offset=0")
    with pytest.raises(AssertionError, match="committed offsets t-1 at 0"):
        klamm.wait_until(lambda: False, timeout="0s")


def test_timeout_of_a_wait_is_an_assertion_error(klamm):
    with pytest.raises(AssertionError, match="orders") as raised:
        klamm.wait_for_records("orders", 1, timeout="10ms")
    assert isinstance(raised.value, RefusedError)


WAITS = {
    "records": lambda klamm: klamm.wait_for_records("t", 1, timeout="10ms"),
    "consuming": lambda klamm: klamm.wait_until_consuming("g", "t", timeout="10ms"),
    "caught-up": lambda klamm: klamm.wait_until_caught_up("g", timeout="10ms"),
    "condition": lambda klamm: klamm.wait_until(lambda: False, timeout="10ms"),
    "requests": lambda klamm: klamm.on_client("Produce").wait_for_requests(1, timeout="10ms"),
    "fault": lambda klamm: klamm.on("Produce").may_not_fire().drop().wait_until_fired(1, "10ms"),
}


@pytest.mark.parametrize("wait", WAITS)
def test_every_wait_raises_the_same_timeout_error(klamm, wait):
    with pytest.raises(WaitTimeoutError) as raised:
        WAITS[wait](klamm)
    assert isinstance(raised.value, ExpectationError)
    assert (raised.value.error, raised.value.steps) == ("TIMEOUT", [])
