"""The examples of the guides. `tests/src/install/package_examples.rs` checks that none differs."""

from urllib.error import HTTPError
from urllib.request import urlopen

import pytest
from confluent_kafka import Producer

from klamm import Cluster

ITEM = {"name": "item", "type": "string"}
ORDER = {"type": "record", "name": "Order", "fields": [ITEM]}


# Python
@pytest.mark.klamm(topics=["orders:3"])
def test_writes_and_reads_records(klamm: Cluster) -> None:
    klamm.produce("orders", {"item": "tea"}, key="o-1", headers={"trace": "7f"}, partition=2)
    klamm.produce_all("orders", ["a book", b"\x00\x01"])

    [order] = klamm.wait_for_records("orders", 1, where=lambda record: record.key == "o-1")
    assert order.decoded_value == {"item": "tea"}
    assert order.value == '{"item":"tea"}'
    assert order.value_bytes == b'{"item":"tea"}'
    assert order.header("trace") == "7f"

    klamm.clear_topics("orders")
    assert klamm.wait_for_records("orders", 0) == []


@pytest.mark.klamm(brokers=1, topics=["orders"], schema_registry=True)
def test_records_are_encoded_with_each_version(klamm: Cluster) -> None:
    klamm.register_schema("orders-value", ORDER)
    schema_with_count = {**ORDER, "fields": [ITEM, {"name": "count", "type": "int", "default": 1}]}
    # Python
    klamm.register_schema("orders-value", schema_with_count)
    klamm.produce("orders", {"item": "book", "count": 2})
    klamm.produce("orders", {"item": "tea"}, version=1)
    assert klamm.wait_for_records("orders", 2)[0].decoded_value["count"] == 2
    older = klamm.records("orders", 0)[1]
    assert older.value_bytes == b"\0\0\0\0\1\6tea"


@pytest.mark.klamm(brokers=1, schema_registry=True)
def test_registry_responds_with_the_faults_status(klamm: Cluster) -> None:
    # Python
    fault = klamm.on_schema_registry().path("/schemas/ids/").first(2).status(503)
    with pytest.raises(HTTPError, match="503") as error:
        urlopen(f"{klamm.schema_registry_url}/schemas/ids/1")
    error.value.close()
    assert fault.fired == 1


def place_order(bootstrap_servers: str) -> None:
    producer = Producer({"bootstrap.servers": bootstrap_servers})
    producer.produce("orders", "a book")
    assert producer.flush(30) == 0


@pytest.mark.klamm(topics=["orders"])
def test_lost_ack_fires_once(klamm: Cluster) -> None:
    # Python
    lost = klamm.lose_ack("orders")
    place_order(klamm.bootstrap_servers)
    assert lost.fired == 1


@pytest.mark.klamm(brokers=1, topics=["totals"])
def test_wildcard_matches_a_generated_transactional_id(klamm: Cluster) -> None:
    # Python
    klamm.time_out_next_transaction("totals-*")
    klamm.run("producer p transactional-id=totals-4f1c; transaction p init")
    klamm.run("transaction p begin; produce p a; transaction p commit error=INVALID_TXN_STATE")
