"""Tests with real Kafka clients."""

import pytest

from klamm import TopicPartition

pytestmark = pytest.mark.klamm(topics=["orders:1:3"])


def test_produced_records_are_consumed(klamm, clients):
    producer = clients.producer(klamm)
    for value in ["a", "b"]:
        assert clients.send(producer, "orders", value) is None
    assert clients.read(clients.consumer(klamm, "orders"), 2) == ["a", "b"]
    assert [record.value for record in klamm.records("orders", 0, broker=2)] == ["a", "b"]


def test_lost_acknowledgement_does_not_duplicate_record(klamm, clients):
    lost = klamm.on("Produce").topic("orders").nth(1).drop_response()
    assert (lost.fired, lost.armed) == (0, True)
    assert clients.send(clients.producer(klamm), "orders", "a") is None
    assert lost.fired == 1
    assert [record.value for record in klamm.records("orders", 0)] == ["a"]


def test_a_record_survives_its_leader(klamm, clients):
    producer = clients.producer(klamm)
    assert clients.send(producer, "orders", "a") is None
    leader = klamm.partition("orders", 0).leader
    next_leader = klamm.fail_over("orders", 0)
    assert not klamm.broker(leader).up
    klamm.expect(f"partition orders-0 leader={next_leader} leader-epoch=1")
    assert clients.send(producer, "orders", "b") is None
    assert clients.read(clients.consumer(klamm, "orders"), 2) == ["a", "b"]


def test_member_rejoins_after_session_expires(klamm, clients):
    producer = clients.producer(klamm)
    assert clients.send(producer, "orders", "a") is None
    consumer = clients.consumer(klamm, "orders", **{"group.id": "g", "client.id": "reader"})
    assert clients.read(consumer, 1) == ["a"]
    before = klamm.group("g")
    (reader,) = before.members
    assert (reader.client_id, reader.assigned) == ("reader", [TopicPartition("orders", 0)])
    klamm.step.expire_member("g", "reader")
    assert klamm.group("g").members != before.members

    def is_back():
        consumer.poll(0.01)
        group = klamm.group("g")
        return group.state == "Stable" and group.generation > before.generation

    klamm.wait_until(is_back)


def test_errors_are_returned_until_healed(klamm, clients):
    rejected = klamm.on("Produce").client("loser").error("NOT_ENOUGH_REPLICAS")
    loser = clients.producer(klamm, **{"client.id": "loser"})
    loser.produce("orders", "a")
    klamm.wait_until(lambda: loser.poll(0.01) or rejected.fired)
    assert clients.send(clients.producer(klamm), "orders", "b") is None
    assert klamm.partition("orders", 0).log_end == 1
    rejected.heal()
    assert not rejected.armed
    assert loser.flush(30) == 0
    assert [record.value for record in klamm.records("orders", 0)] == ["b", "a"]
