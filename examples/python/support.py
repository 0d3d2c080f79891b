"""The clients with which the tests feed and check the services."""

import json
import time
from collections.abc import Callable
from contextlib import closing
from typing import Any

from confluent_kafka import OFFSET_BEGINNING, Consumer, Producer, TopicPartition

from common import client, database, ready_file

# How long a service may take to start, or to recover from a fault.
TIMEOUT_SECONDS = 15


def wait_until(condition: Callable[[], bool]) -> None:
    """Returns when the condition is met or the time is up. The caller asserts on the result."""
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while not condition() and time.monotonic() < deadline:
        time.sleep(0.02)


def send_orders(*orders: dict[str, int]) -> None:
    """Waits for the service, then sends the orders one by one."""
    wait_until(ready_file().exists)
    producer = Producer(client("test") | {"enable.idempotence": True})
    for order in orders:
        producer.produce("orders", key="customer", value=json.dumps(order))
        assert producer.flush(TIMEOUT_SECONDS) == 0


def query(sql: str, rows: int) -> list[Any]:
    """Waits until the query returns this many rows, and returns them."""
    with closing(database()) as db:
        wait_until(lambda: len(db.execute(sql).fetchall()) >= rows)
        return db.execute(sql).fetchall()


def read_orders(topic: str, until: Callable[[list[int]], bool]) -> list[int]:
    """Reads the ids of the committed orders in a topic until they satisfy the condition."""
    orders: list[int] = []
    with closing(Consumer(client("test") | {"group.id": "test"})) as consumer:
        consumer.assign([TopicPartition(topic, 0, OFFSET_BEGINNING)])

        def is_complete() -> bool:
            values = [it.value() for it in consumer.consume(100, 0) if it.error() is None]
            orders.extend(json.loads(value)["order"] for value in values if value)
            return until(orders)

        wait_until(is_complete)
    return orders
