"""Publishes orders. A web application would call this as a library."""

import json

from confluent_kafka import KafkaError, KafkaException, Producer

from common import bug

ATTEMPTS = 3


class Checkout:
    def __init__(self, bootstrap_servers: str) -> None:
        self._producer = Producer(
            {
                "bootstrap.servers": bootstrap_servers,
                "client.id": "checkout",
                "acks": 1 if bug("weak-acks") else "all",
                # Idempotence needs acks=all.
                "enable.idempotence": not (bug("no-idempotence") or bug("weak-acks")),
            }
        )

    def place(self, order: int) -> None:
        """Returns once the order is stored."""
        for _ in range(ATTEMPTS):
            error = self._send(order)
            if error is None or bug("ignores-delivery-errors"):
                return
        raise KafkaException(error)

    def _send(self, order: int) -> KafkaError | None:
        results: list[KafkaError | None] = []
        self._producer.produce(
            "orders",
            key=str(order),
            value=json.dumps({"order": order}),
            on_delivery=lambda error, _: results.append(error),
        )
        self._producer.flush()
        return results[0]
