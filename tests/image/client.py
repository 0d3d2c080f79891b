"""Uses a broker from the host, with librdkafka."""

from collections.abc import Mapping

from confluent_kafka import Consumer, Producer
from runtime import TIMEOUT_S


def assert_round_trip(port: int, security: Mapping[str, str] | None = None) -> None:
    """Produces a record, and consumes and commits it in a group, through a published port."""
    config = {"bootstrap.servers": f"localhost:{port}", **(security or {})}
    producer = Producer({**config, "enable.idempotence": True})
    brokers = producer.list_topics(timeout=TIMEOUT_S).brokers.values()
    assert [(broker.host, broker.port) for broker in brokers] == [("localhost", port)]
    producer.produce("round-trip", b"book")
    assert producer.flush(TIMEOUT_S) == 0

    consumer = Consumer({**config, "group.id": "readers", "auto.offset.reset": "earliest"})
    consumer.subscribe(["round-trip"])
    message = consumer.poll(TIMEOUT_S)
    assert message is not None
    assert message.value() == b"book"
    consumer.commit(message=message, asynchronous=False)
    consumer.close()
