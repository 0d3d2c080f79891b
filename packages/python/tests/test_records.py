"""Tests of producing, waiting for and decoding records."""

import tracemalloc
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from datetime import date

import pytest
from confluent_kafka import KafkaException

from klamm import (
    DecodeError,
    NewRecord,
    RecordMetadata,
    RefusedError,
    UnknownTopicOrPartitionError,
    WaitTimeoutError,
)

pytestmark = pytest.mark.klamm(brokers=1, topics=["t", "wide:3"], schema_registry=True)

ID = {"name": "id", "type": "long"}
ORDER = {"type": "record", "name": "Order", "fields": [ID]}
LARGEST_LONG = 2**63 - 1


@dataclass
class Order:
    id: int


def test_consumer_receives_the_produced_key_headers_and_partition(klamm, clients):
    headers = [("h", "first"), ("h", b"\xff"), ("empty", None), ("attempt", 2)]
    written = klamm.produce("wide", Order(7), key="é", headers=headers, partition=2)
    assert written == RecordMetadata(partition=2, offset=0)
    message = clients.consumer(klamm, "wide").poll(30)
    assert (message.partition(), message.key(), message.value()) == (2, "é".encode(), b'{"id":7}')
    assert message.headers() == [
        ("h", b"first"),
        ("h", b"\xff"),
        ("empty", None),
        ("attempt", b"2"),
    ]


def test_values_without_a_schema_are_decoded_as_json_or_text(klamm):
    values = ["tea", "", "NaN", {"id": LARGEST_LONG}, [1.5, None], 0, False, None]
    written = klamm.produce_all("t", iter(values))
    assert [record.offset for record in written] == list(range(len(values)))
    assert [record.decoded_value for record in klamm.wait_for_records("t", len(values))] == values


def test_record_has_its_bytes_text_and_last_header(klamm):
    headers = [("h", "first"), ("h", "last")]
    klamm.produce("t", b"\xffa", key={"id": 1}, headers=headers)
    [record] = klamm.wait_for_records("t", 1)
    assert (record.value_bytes, record.value, record.value_base64) == (b"\xffa", "\ufffda", "/2E=")
    assert (record.key, record.key_base64, record.decoded_key) == ('{"id":1}', None, {"id": 1})
    assert (record.header("h"), record.header("other")) == ("last", None)
    assert [record] == klamm.records("t", 0)
    with pytest.raises(DecodeError, match="value at offset 0 of partition 0: it is binary"):
        _ = record.decoded_value


def test_values_are_encoded_and_decoded_with_the_registered_schemas(klamm, clients):
    schema_id = klamm.register_schema("t-value", ORDER)
    klamm.register_schema("t-key", '"string"')
    prefix = b"\0" + schema_id.to_bytes(4)
    klamm.produce_all(
        "t", [NewRecord(Order(1), key="alice"), {"id": LARGEST_LONG}, prefix + b"\xff"]
    )
    assert clients.consumer(klamm, "t").poll(30).value() == prefix + b"\x02"
    first, large, truncated = klamm.wait_for_records("t", 3)
    assert (first.decoded_key, first.decoded_value) == ("alice", {"id": 1})
    assert large.decoded_value == klamm.records("t", 0)[1].decoded_value == {"id": LARGEST_LONG}
    with pytest.raises(DecodeError, match="value at offset 2 of partition 0"):
        _ = truncated.decoded_value


def test_subject_and_version_select_the_schema(klamm):
    note = {"name": "note", "type": "string", "default": "none"}
    klamm.register_schema("t-value", ORDER)
    klamm.register_schema("t-value", ORDER | {"fields": [ID, note]})
    proto = 'syntax = "proto3"; message Item { string name = 1; }'
    klamm.register_schema("shop/items", proto, "PROTOBUF")
    klamm.produce("t", {"id": 1}, version=1)
    klamm.produce("t", {"id": 2, "note": "gift"})
    klamm.produce("t", {"name": "tea"}, subject="shop/items")
    values = [record.decoded_value for record in klamm.wait_for_records("t", 3)]
    assert values == [{"id": 1}, {"id": 2, "note": "gift"}, {"name": "tea"}]


@pytest.mark.klamm(users={"alice": "se:cret"})
def test_secured_registry_rejects_an_incompatible_schema_with_its_message(klamm):
    klamm.register_schema("t-value", ORDER)
    with pytest.raises(RefusedError, match=r"subject t-value: .*incompatible.*status 409"):
        klamm.register_schema("t-value", '"string"')


def test_nothing_is_written_if_a_record_is_invalid(klamm):
    klamm.register_schema("t-value", ORDER)
    with pytest.raises(RefusedError, match="id"):
        klamm.produce_all("t", [{"id": 1}, {"id": "two"}])
    with pytest.raises(TypeError, match="cannot convert date to JSON"):
        klamm.produce_all("t", [{"id": 1}, {"id": date(2020, 1, 1)}])
    with pytest.raises(TypeError, match="put it in a list"):
        klamm.produce_all("t", {"id": 1})
    with pytest.raises(TypeError, match="pass it to produce_all"):
        klamm.produce("t", NewRecord({"id": 1}))
    with pytest.raises(UnknownTopicOrPartitionError):
        klamm.produce("missing", "tea")
    assert klamm.records("t", 0) == []


def test_request_above_the_size_limit_is_rejected(klamm):
    with pytest.raises(RefusedError, match="64 MiB"):
        klamm.produce_all("t", ["x" * 500_000] * 200)


def test_wait_checks_each_record_once_and_returns_the_matches_in_order(klamm):
    seen = []

    def is_paid(record):
        seen.append(record.value)
        return record.value.startswith("paid")

    klamm.produce_all("wide", [NewRecord("paid 1", partition=2), NewRecord("open", partition=1)])
    with ThreadPoolExecutor() as pool:
        waiting = pool.submit(klamm.wait_for_records, "wide", 2, where=is_paid)
        klamm.wait_until(lambda: len(seen) == 2)
        klamm.produce("wide", "paid 2", partition=0)
        assert [record.value for record in waiting.result()] == ["paid 2", "paid 1"]
    assert sorted(seen) == ["open", "paid 1", "paid 2"]


def test_timeout_shows_the_records_that_did_not_match(klamm):
    klamm.produce("t", "green tea")
    with pytest.raises(WaitTimeoutError, match="green tea"):
        klamm.wait_for_records("t", 1, "100ms", where=lambda record: record.value == "cake")


def test_invalid_condition_ends_the_wait(klamm):
    async def is_cake(record):
        return record.value == "cake"

    klamm.produce("t", {"item": "tea"})
    with pytest.raises(KeyError, match="price"):
        klamm.wait_for_records("t", 1, where=lambda record: record.decoded_value["price"])
    with pytest.raises(TypeError, match="wait_for_records cannot await"):
        klamm.wait_for_records("t", 1, where=is_cake)


@pytest.mark.parametrize("value", [b"\xff" * 10_000, "x" * 9_996 + "🍵"], ids=["binary", "text"])
def test_wait_needs_at_most_three_times_the_size_of_its_result(klamm, value):
    klamm.produce_all("t", [value] * 600)
    tracemalloc.start()
    try:
        records = klamm.wait_for_records("t", 600)
        _, peak = tracemalloc.get_traced_memory()
    finally:
        tracemalloc.stop()
    assert [record.offset for record in records] == list(range(600))
    assert peak < 3 * 600 * 10_000


def test_cleared_topic_keeps_its_offsets_and_clients(klamm, clients):
    producer = clients.producer(klamm)
    assert clients.send(producer, "t", "old") is None
    klamm.produce("wide", "kept")
    klamm.clear_topics("t")
    assert clients.send(producer, "t", "new") is None
    assert [(r.offset, r.value) for r in klamm.wait_for_records("t", 1)] == [(1, "new")]
    assert len(klamm.wait_for_records("wide", 1)) == 1
    klamm.clear_topics()
    assert klamm.wait_for_records("t", 0) == klamm.wait_for_records("wide", 0) == []


@pytest.mark.parametrize("is_cleared", [True, False])
def test_group_skips_deleted_records_but_not_cleared_ones(klamm, clients, is_cleared):
    klamm.produce("t", "first")
    consumer = clients.consumer(klamm, "t", **{"group.id": "g"})
    assert clients.read(consumer, 1) == ["first"]
    consumer.close()
    klamm.produce("t", "unread")
    if is_cleared:
        klamm.clear_topics()
    else:
        klamm.run("delete-records t-0")
    klamm.produce("t", "last")
    assert clients.read(clients.consumer(klamm, "t", **{"group.id": "g"}), 1) == ["last"]
    assert ("records-skipped" in str(klamm.findings())) != is_cleared


def test_poison_pill_of_the_test_is_not_guessed_to_be_the_cause(klamm, clients):
    klamm.register_schema("t-value", ORDER)
    klamm.produce("t", b"poison")
    consumer = clients.consumer(klamm, "t")
    assert clients.read(consumer, 1) == ["poison"]
    assert "value-not-decodable" not in klamm._api.get("findings")["explanation"]
    clients.send(clients.producer(klamm), "t", "from a client")
    assert clients.read(consumer, 1) == ["from a client"]
    assert "value-not-decodable" in klamm._api.get("findings")["explanation"]


def test_wildcard_selects_a_generated_transactional_id(klamm, clients):
    fault = klamm.time_out_next_transaction("totals-*")
    producer = clients.producer(klamm, **{"transactional.id": "totals-4f1c-1"})
    producer.init_transactions(30)
    producer.begin_transaction()
    producer.produce("t", "3")
    with pytest.raises(KafkaException):
        producer.commit_transaction(30)
    assert fault.fired == 1
    assert klamm.wait_for_records("t", 0) == []
