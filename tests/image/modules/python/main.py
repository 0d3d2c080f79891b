"""Starts an image with the Kafka module of Testcontainers for Python.

Prints the bootstrap server, and removes the container when stdin closes.
"""

import sys

from testcontainers.community.kafka import KafkaContainer

image, mode = sys.argv[1:]
container = KafkaContainer(image)
with container.with_kraft() if mode == "kraft" else container as kafka:
    print(kafka.get_bootstrap_server(), flush=True)
    sys.stdin.read()
