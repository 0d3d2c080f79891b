"""Real clients for a cluster."""

import contextlib
import uuid

import pytest
from confluent_kafka import Consumer, Producer

pytest_plugins = ["pytester"]


class Clients:
    """Creates clients and closes them after the test."""

    def __init__(self, stack):
        self._stack = stack

    def producer(self, cluster, **config):
        # Use short timeouts, because a dropped response costs the client's whole request timeout.
        quick = {"socket.timeout.ms": 500, "reconnect.backoff.max.ms": 100, "retry.backoff.ms": 50}
        servers = {"bootstrap.servers": cluster.bootstrap_servers}
        return Producer(servers | quick | {"enable.idempotence": True} | config)

    def consumer(self, cluster, topic, **config):
        group = {"group.id": f"group-{uuid.uuid4()}", "auto.offset.reset": "earliest"}
        consumer = Consumer({"bootstrap.servers": cluster.bootstrap_servers} | group | config)
        consumer.subscribe([topic])
        self._stack.callback(consumer.close)
        return consumer

    @staticmethod
    def send(producer, topic, value):
        """Sends a record and returns the delivery error, or `None`."""
        errors = []
        producer.produce(
            topic, value, partition=0, on_delivery=lambda error, _: errors.append(error)
        )
        assert producer.flush(30) == 0
        return errors[0]

    @staticmethod
    def read(consumer, count):
        """Returns the values of the next `count` records."""
        messages = []
        while len(messages) < count:
            messages += consumer.consume(count - len(messages), timeout=30)
        assert all(message.error() is None for message in messages)
        return [message.value().decode() for message in messages]


@pytest.fixture
def clients():
    with contextlib.ExitStack() as stack:
        yield Clients(stack)
