"""Copies each order from the topic `in` to `out`, at least once. It has no test."""

import logging
from contextlib import closing

from confluent_kafka import KafkaError, KafkaException, Message, Producer

from common import bug, client, group_consumer, shutdown_event


def main() -> None:
    stopping = shutdown_event()
    errors: list[KafkaError] = []
    timeout = {"message.timeout.ms": 5000} if bug("drops-expired-writes") else {}
    producer = Producer(client("relay") | timeout)
    consumer = group_consumer(
        "relay",
        {
            "auto.offset.reset": "latest" if bug("misses-new-partitions") else "earliest",
            "enable.auto.commit": bug("commits-unsent-records"),
            "enable.partition.eof": False,
            "error_cb": errors.append,
        },
    )
    consumer.subscribe(["in"])

    def on_delivery(error: KafkaError | None, _: Message) -> None:
        # The process exits without a commit, and its successor reads the order again.
        if error is not None and not bug("drops-expired-writes"):
            raise KafkaException(error)

    with closing(consumer):
        while not stopping.is_set():
            order = consumer.poll(0.1)
            is_down = any(error.code() == KafkaError._ALL_BROKERS_DOWN for error in errors)
            if is_down and bug("stops-after-outage"):
                consumer.unsubscribe()
            errors.clear()
            if order is None or order.error() is not None:
                continue
            producer.produce("out", order.value(), on_delivery=on_delivery)
            if bug("commits-unsent-records"):
                continue
            producer.flush()
            try:
                consumer.commit(message=order, asynchronous=False)
            except KafkaException:
                logging.exception("the order may be delivered again")
        producer.flush()


if __name__ == "__main__":
    main()
