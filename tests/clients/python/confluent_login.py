"""SASL authentication with librdkafka and kafka-python. Arguments: BOOTSTRAP USER PASSWORD
[MECHANISM …].

For each mechanism, a record is produced and consumed, and an invalid password must be rejected.
"""

import sys
import time

import confluent_kafka as ck
import kafka

from common import check, main, wait_for


def program(bootstrap, _unique):
    user, password, mechanisms = sys.argv[2], sys.argv[3], sys.argv[4:]
    for mechanism in mechanisms:
        librdkafka(bootstrap, mechanism, user, password)
        kafka_python(bootstrap, mechanism, user, password)
    return {"mechanisms": len(mechanisms)}


def librdkafka(bootstrap, mechanism, user, password):
    errors = []
    sasl_config = {"bootstrap.servers": bootstrap, "security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": mechanism,
             "sasl.username": user, "sasl.password": password, "error_cb": errors.append}
    producer = ck.Producer(sasl_config)
    producer.produce("t", value=mechanism.encode())
    check(producer.flush(30) == 0, "nothing is written with {}: {}", mechanism, errors)
    consumer = ck.Consumer({**sasl_config, "group.id": mechanism, "auto.offset.reset": "earliest"})
    consumer.subscribe(["t"])
    values = []

    def read():
        message = consumer.poll(0.1)
        if message is not None and not message.error():
            values.append(message.value())
        return mechanism.encode() in values

    wait_for("the record", read)
    consumer.close()

    errors.clear()
    rejected = ck.Producer({**sasl_config, "sasl.password": "wrong"})
    deadline = time.monotonic() + 30
    while not any(error.code() == ck.KafkaError._AUTHENTICATION for error in errors):
        check(time.monotonic() < deadline, "an invalid password was not rejected with {}: {}", mechanism, errors)
        rejected.poll(0.1)


def kafka_python(bootstrap, mechanism, user, password):
    sasl_config = {"bootstrap_servers": bootstrap, "security_protocol": "SASL_PLAINTEXT", "sasl_mechanism": mechanism,
             "sasl_plain_username": user, "sasl_plain_password": password}
    producer = kafka.KafkaProducer(**sasl_config)
    producer.send("t", b"from kafka-python").get(30)
    producer.close()


main("confluent-login", program)
