"""A service for `klamm explore`, whose consumer uses incremental fetch sessions."""

import os

from kafka import KafkaConsumer, KafkaProducer

settings = {"bootstrap_servers": os.environ["KLAMM_BOOTSTRAP_SERVERS"], "client_id": "relay"}
consumer = KafkaConsumer("in", group_id="relay", auto_offset_reset="earliest", **settings)
producer = KafkaProducer(**settings)
for record in consumer:
    producer.send("out", record.value).get()
