"""Tests of the options that start an existing configuration, and of `records`."""

import socket

import pytest
from confluent_kafka import Producer

from klamm import Cluster, KlammError

COMPOSE = """
services:
  kafka:
    image: apache/kafka:4.0.0
    ports: ["{port}:9092"]
    environment:
      KAFKA_NODE_ID: 7
      KAFKA_LISTENERS: PLAINTEXT://:9092
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://localhost:{port}
"""


def test_compose_uses_free_ports_unless_the_published_ones_are_selected(tmp_path, clients):
    file = tmp_path / "compose.yaml"
    with socket.create_server(("127.0.0.1", 0)) as taken:
        port = taken.getsockname()[1]
        file.write_text(COMPOSE.format(port=port))
        with Cluster(compose=file, listeners=["B=127.0.0.1:0"], args=["--topic", "t"]) as cluster:
            assert cluster.partition("t", 0).leader == 7
            producer = Producer({"bootstrap.servers": cluster.listener("B")})
            assert clients.send(producer, "t", "a") is None
            with pytest.raises(KlammError, match="unknown listener C; additional listeners: B"):
                cluster.listener("C")
        with pytest.raises(KlammError, match=f"port {port} of service kafka is already in use"):
            Cluster(compose=file, published_ports=True).start()


@pytest.mark.klamm(brokers=1, topics=["t"])
def test_records_have_exact_bytes_headers_and_timestamps(klamm):
    producer = Producer(klamm.client_config())
    headers = [("h", b"\xfe"), ("h", None), ("text", "é".encode())]
    producer.produce("t", b"\xff\x00", key="é", headers=headers, timestamp=1234)
    for _ in range(1100):
        producer.produce("t")
    assert producer.flush(30) == 0
    first, *rest = klamm.records("t", 0)
    assert (first.key_bytes, first.value_bytes) == ("é".encode(), b"\xff\x00")
    assert (first.headers, first.timestamp, first.timestamp_type) == (headers, 1234, "CreateTime")
    assert [record.value_bytes for record in rest] == [None] * 1100


@pytest.mark.klamm(brokers=1, config={"listeners": "SASL_PLAINTEXT://:0"}, users={"a": "b"})
def test_client_config_is_never_plaintext_for_a_secured_cluster(klamm):
    with pytest.raises(KlammError, match="uses SASL_PLAINTEXT with your own settings"):
        klamm.client_config()
