"""Tests what librdkafka sees of an error for one partition."""

import pytest

pytestmark = pytest.mark.klamm(brokers=1, topics=["orders:2:1"])


def test_other_partition_continues(klamm, clients):
    klamm.on_client("Produce").partition("orders", 0).error("INVALID_RECORD")
    klamm.on_client("Fetch").partition("orders", 0).first(1).error("TOPIC_AUTHORIZATION_FAILED")
    producer, written = clients.producer(klamm), {}

    def on_delivery(error, message):
        written[message.partition()] = error and error.name()

    for partition in [0, 1]:
        producer.produce("orders", "a", partition=partition, on_delivery=on_delivery)
    assert producer.flush(30) == 0
    assert written == {0: "INVALID_RECORD", 1: None}

    messages = clients.consumer(klamm, "orders").consume(2, 30)
    read = {it.partition(): it.error().name() if it.error() else it.value() for it in messages}
    assert read == {0: "TOPIC_AUTHORIZATION_FAILED", 1: b"a"}


def test_error_after_the_write_causes_a_duplicate(klamm, clients):
    klamm.on_client("Produce").topic("orders").first(1).error_after("REQUEST_TIMED_OUT")
    producer = clients.producer(klamm, **{"enable.idempotence": False})
    assert clients.send(producer, "orders", "a") is None
    assert [record.value for record in klamm.records("orders", 0)] == ["a", "a"]


def test_transactional_id_selects_one_producer(klamm, clients):
    starts = klamm.on_client("InitProducerId").transactional_id("checkout")
    fault = starts.first(1).error("CONCURRENT_TRANSACTIONS")
    clients.producer(klamm, **{"transactional.id": "billing"}).init_transactions(30)
    assert (fault.fired, starts.requests()) == (0, [])
    clients.producer(klamm, **{"transactional.id": "checkout"}).init_transactions(30)
    assert starts.requests()[0].errors == ["CONCURRENT_TRANSACTIONS"]
