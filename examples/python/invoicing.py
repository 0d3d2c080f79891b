"""Writes an invoice for each order, exactly once, with transactions."""

import logging
from contextlib import closing

from confluent_kafka import KafkaException, Producer, TopicPartition

from common import bug, client, group_consumer, poll, shutdown_event


def main() -> None:
    stopping = shutdown_event()
    producer = Producer(client("invoicing-1") | {"transactional.id": "invoicing"})
    # This also aborts the transaction of a previous process.
    producer.init_transactions()
    with closing(group_consumer("invoicing")) as consumer:
        consumer.subscribe(["orders"])
        while not stopping.is_set():
            if (order := poll(consumer)) is None:
                continue
            position = TopicPartition("orders", order.partition() or 0, (order.offset() or 0) + 1)
            try:
                producer.begin_transaction()
                producer.produce("invoices", order.value())
                producer.send_offsets_to_transaction([position], consumer.consumer_group_metadata())
                producer.commit_transaction()
            except KafkaException as error:
                if bug("ignores-fencing") and error.args[0].fatal():
                    logging.exception("the transaction failed")
                    continue
                # The next process gets a new producer epoch, and starts at the committed offset.
                raise


if __name__ == "__main__":
    main()
