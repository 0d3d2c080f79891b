"""Tests of what the clock guide states about real clients."""

import pytest
from confluent_kafka import KafkaException

pytestmark = pytest.mark.klamm(topics=["orders:1:3"])


def test_advance_expires_a_consumer_session_but_fail_over_does_not(klamm, clients):
    assert clients.send(clients.producer(klamm), "orders", "a") is None
    config = {"group.id": "g", "session.timeout.ms": 10_000, "enable.auto.commit": False}
    consumer = clients.consumer(klamm, "orders", **config)
    assert clients.read(consumer, 1) == ["a"]
    members = klamm.group("g").members

    klamm.fail_over("orders", 0)
    klamm.wait_until(lambda: committed(consumer))
    assert klamm.group("g").members == members

    klamm.clock.advance("1h")
    assert members[0] not in klamm.group("g").members


def committed(consumer):
    """Commits the consumer's position. Returns `False` while its coordinator is moving."""
    try:
        consumer.commit(asynchronous=False)
    except KafkaException:
        return False
    return True


@pytest.mark.parametrize(("timestamps", "kept"), [("CreateTime", []), ("LogAppendTime", ["a"])])
def test_retention_after_an_advance_depends_on_the_timestamp_type(klamm, clients, timestamps, kept):
    klamm.create_topic("t", config={"message.timestamp.type": timestamps})
    klamm.clock.advance("8d")
    assert clients.send(clients.producer(klamm), "t", "a") is None
    klamm.clock.advance("6m")
    assert [record.value for record in klamm.records("t", 0)] == kept


def test_advance_does_not_end_the_wait_for_a_dropped_response(klamm, clients):
    lost = klamm.on("Produce").nth(1).drop_response()
    producer = clients.producer(klamm, **{"socket.timeout.ms": 60_000})
    producer.produce("orders", "a")
    klamm.wait_until(lambda: lost.fired)
    klamm.clock.advance("2m")
    assert producer.flush(0.2) == 1
    klamm.fail_over("orders", 0)
    assert producer.flush(30) == 0
