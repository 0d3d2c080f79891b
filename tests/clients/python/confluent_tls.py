"""Mutual TLS with librdkafka and kafka-python. Arguments: BOOTSTRAP CA CERTIFICATE KEY (PEM files).

Each client presents its certificate and produces a record, and librdkafka consumes both. A
client without a certificate must be rejected.
"""

import sys
import time

import confluent_kafka as ck
import kafka

from common import check, main, wait_for


def program(bootstrap, _unique):
    ca_file, certificate, key = sys.argv[2:]
    errors = []
    anonymous = {"bootstrap.servers": bootstrap, "security.protocol": "SSL", "ssl.ca.location": ca_file,
              "error_cb": errors.append}
    tls = {**anonymous, "ssl.certificate.location": certificate, "ssl.key.location": key}
    producer = ck.Producer(tls)
    producer.produce("t", value=b"from librdkafka")
    check(producer.flush(30) == 0, "nothing is written: {}", errors)
    other = kafka.KafkaProducer(bootstrap_servers=bootstrap, security_protocol="SSL", ssl_cafile=ca_file,
                                ssl_certfile=certificate, ssl_keyfile=key)
    other.send("t", b"from kafka-python").get(30)
    other.close()

    consumer = ck.Consumer({**tls, "group.id": "tls", "auto.offset.reset": "earliest"})
    consumer.subscribe(["t"])
    values = set()

    def read():
        message = consumer.poll(0.1)
        if message is not None and not message.error():
            values.add(message.value())
        return len(values) == 2

    wait_for("both records", read)
    consumer.close()

    errors.clear()
    rejected = ck.Producer(anonymous)
    deadline = time.monotonic() + 30
    while not errors:
        check(time.monotonic() < deadline, "a client without a certificate was not rejected")
        rejected.poll(0.1)
    return {"records": len(values)}


main("confluent-tls", program)
