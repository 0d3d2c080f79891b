"""Tests of clients that use TLS and SASL."""

import ssl

import pytest
from confluent_kafka import Producer

from klamm import KlammError

pytestmark = pytest.mark.klamm(
    brokers=1, topics=["orders"], secure="sasl_ssl", users={"bob": "b", "alice": "a secret"}
)


def test_client_config_connects_with_tls_and_sasl(klamm, clients):
    assert clients.send(Producer(klamm.client_config("alice")), "orders", "tea") is None
    assert [record.value for record in klamm.records("orders", 0)] == ["tea"]
    assert klamm.client_config()["sasl.username"] == "bob"
    with pytest.raises(KlammError, match="unknown user carol; known users: bob, alice"):
        klamm.client_config("carol")


def test_kafka_python_has_its_settings(klamm):
    config = klamm.client_config("alice", "kafka-python")
    assert config["bootstrap_servers"] == [klamm.bootstrap_servers]
    assert config["sasl_plain_password"] == "a secret"
    context = ssl.create_default_context(cafile=config["ssl_cafile"])
    context.load_cert_chain(config["ssl_certfile"], config["ssl_keyfile"])
