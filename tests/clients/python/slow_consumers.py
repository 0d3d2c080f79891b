"""Runs slow librdkafka consumers. The first argument is `group.protocol`, and each other one is a consumer."""

import sys
import threading
import time

from confluent_kafka import Consumer, KafkaException

PROCESSING_SECONDS = 0.7


def consume(line: str) -> None:
    bootstrap, group, mode = line.split()
    consumer = Consumer(
        {
            "bootstrap.servers": bootstrap,
            "security.protocol": "SASL_PLAINTEXT",
            "sasl.mechanism": "PLAIN",
            "sasl.username": "app",
            "sasl.password": "secret",
            "group.id": group,
            "group.protocol": sys.argv[1],
            "auto.offset.reset": "earliest",
            "enable.auto.commit": False,
            "fetch.min.bytes": 2,  # Fast mode does not shorten such a fetch, which saves CPU time.
            "socket.timeout.ms": 3000,
            "log_level": 0,
        }
    )
    consumer.subscribe(["in"])
    while True:
        record = consumer.poll(1)
        if record is None or record.error():
            continue
        time.sleep(PROCESSING_SECONDS)
        if mode == "commit":
            try:
                consumer.commit(record, asynchronous=False)
            except KafkaException as error:
                print(group, error, file=sys.stderr)
                continue
        sys.stdout.write(line + "\n")
        sys.stdout.flush()


for argument in sys.argv[2:]:
    threading.Thread(target=consume, args=[argument]).start()
