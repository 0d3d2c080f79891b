"""Writes a record to `t-0` every 20 ms until it is killed, and prints a line for each acknowledgement."""

import sys
import time

from confluent_kafka import KafkaException, Producer


def report(error, message):
    if error is None:
        print(message.offset(), flush=True)


producer = Producer({"bootstrap.servers": sys.argv[1], "log_level": 0})
while True:
    try:
        producer.produce("t", b"steady", key=b"k", partition=0, on_delivery=report)
    except KafkaException as error:  # The topic may be deleted for a moment.
        print(error, file=sys.stderr)
    producer.poll(0)
    time.sleep(0.02)
