"""Uses a cluster through its published ports, with librdkafka."""

import uuid
from collections.abc import Mapping

from confluent_kafka import Consumer, Producer
from confluent_kafka.admin import ClusterMetadata
from containers import TIMEOUT_S


class Client:
    """A producer and a consumer of the topic `orders`."""

    def __init__(self, servers: str, security: Mapping[str, str] | None = None) -> None:
        self._config = {"bootstrap.servers": servers, **(security or {})}
        self._producer = Producer({**self._config, "enable.idempotence": True})

    def metadata(self) -> ClusterMetadata:
        return self._producer.list_topics(timeout=TIMEOUT_S)

    def brokers(self) -> list[str]:
        return sorted(f"{broker.host}:{broker.port}" for broker in self.metadata().brokers.values())

    def produce(self, value: str) -> None:
        errors = []
        self._producer.produce(
            "orders", value, partition=0, on_delivery=lambda error, _: errors.append(error)
        )
        self._producer.flush(TIMEOUT_S)
        assert errors == [None]

    def consume(self, count: int, group: str | None = None) -> list[str]:
        """Consumes and commits this many records, by default in a new group."""
        settings = {"group.id": group or str(uuid.uuid4()), "auto.offset.reset": "earliest"}
        with Consumer({**self._config, **settings, "enable.auto.commit": False}) as consumer:
            consumer.subscribe(["orders"])
            messages = consumer.consume(count, TIMEOUT_S)
            assert [message.error() for message in messages] == [None] * count
            consumer.commit(asynchronous=False)
        return [message.value().decode() for message in messages]


def assert_round_trip(*brokers: str, security: Mapping[str, str] | None = None) -> None:
    """Checks that a cluster advertises exactly these brokers, and returns a record produced to it."""
    client = Client(brokers[0], security)
    assert client.brokers() == list(brokers)
    client.produce("book")
    assert client.consume(1) == ["book"]
