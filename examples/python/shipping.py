"""Requests a shipment for each order, at least once. Requests are sent in batches."""

import logging
from contextlib import closing
from functools import partial

from confluent_kafka import KafkaError, KafkaException, Message, Producer

from common import bug, client, group_consumer, poll, shutdown_event


def main() -> None:
    stopping = shutdown_event()
    producer = Producer(client("shipping-1") | {"enable.idempotence": True, "linger.ms": 500})
    # The consumer commits the stored offsets periodically, and when it is closed.
    stores_on_poll = bug("exits-without-flushing")
    settings = {"enable.auto.commit": True, "enable.auto.offset.store": stores_on_poll}
    consumer = group_consumer("shipping", settings)
    consumer.subscribe(["orders"])

    def on_delivery(order: Message, error: KafkaError | None, _: Message) -> None:
        if error is not None:
            raise KafkaException(error)
        try:
            if not stores_on_poll:
                consumer.store_offsets(message=order)
        except KafkaException:
            logging.exception("the partition has moved")

    with closing(consumer):
        while not stopping.is_set():
            if (order := poll(consumer)) is not None:
                producer.produce(
                    "shipments", order.value(), on_delivery=partial(on_delivery, order)
                )
            producer.poll(0)
        if not bug("exits-without-flushing"):
            producer.flush()


if __name__ == "__main__":
    main()
