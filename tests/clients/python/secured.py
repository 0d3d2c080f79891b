"""librdkafka and kafka-python load the settings written by `klamm serve --secure`. Arguments:
BOOTSTRAP FILES.

FILES is the path prefix of a user's configuration files.
"""

import json
import pathlib
import sys

import confluent_kafka as ck
import kafka

from common import check, main, wait_for


def program(_bootstrap, _unique):
    files = sys.argv[2]
    values = [b"librdkafka", b"kafka-python"]

    settings = json.loads(pathlib.Path(f"{files}-librdkafka.json").read_text(encoding="utf-8"))
    errors = []
    producer = ck.Producer({**settings, "error_cb": errors.append})
    producer.produce("t", value=values[0])
    check(producer.flush(30) == 0, "nothing is written: {}", errors)

    settings_of_python = json.loads(pathlib.Path(f"{files}-kafka-python.json").read_text(encoding="utf-8"))
    producer = kafka.KafkaProducer(**settings_of_python)
    producer.send("t", values[1]).get(30)
    producer.close()

    consumer = ck.Consumer({**settings, "group.id": "g", "auto.offset.reset": "earliest"})
    consumer.subscribe(["t"])
    read = []

    def has_all_records():
        message = consumer.poll(0.1)
        if message is not None and not message.error():
            read.append(message.value())
        return read == values

    wait_for("the records", has_all_records)
    consumer.close()
    return {"records": len(read)}


main("secured", program)
