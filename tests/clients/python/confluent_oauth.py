"""OAUTHBEARER authentication with librdkafka and kafka-python. Arguments: BOOTSTRAP [TOKEN].

Without TOKEN, the clients create unsigned tokens. Each produces a record, and an invalid token
must be rejected.
"""

import base64
import json
import sys
import time

import confluent_kafka as ck
import kafka
from kafka.net.sasl.oauth import AbstractTokenProvider

from common import check, main


def part(value):
    return base64.urlsafe_b64encode(json.dumps(value).encode()).rstrip(b"=").decode()


def unsecured(subject):
    now = int(time.time())
    return f"{part({'alg': 'none'})}.{part({'sub': subject, 'iat': now, 'exp': now + 3600})}."


def program(bootstrap, _unique):
    given = sys.argv[2:]
    sasl_config = {"bootstrap.servers": bootstrap, "security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "OAUTHBEARER"}
    if given:
        own = {"oauth_cb": lambda _config: (given[0], time.time() + 3600)}
        invalid_config = {"oauth_cb": lambda _config: (given[0][:-8] + "AAAAAAAA", time.time() + 3600)}
    else:
        own = {"enable.sasl.oauthbearer.unsecure.jwt": True, "sasl.oauthbearer.config": "principal=alice"}
        invalid_config = {"oauth_cb": lambda _config: (unsecured(""), time.time() + 3600)}
    errors = []
    producer = ck.Producer({**sasl_config, **own, "error_cb": errors.append})
    producer.produce("t", value=b"from librdkafka")
    check(producer.flush(30) == 0, "nothing is written: {}", errors)

    errors.clear()
    rejected = ck.Producer({**sasl_config, **invalid_config, "error_cb": errors.append})
    deadline = time.monotonic() + 30
    while not any(error.code() == ck.KafkaError._AUTHENTICATION for error in errors):
        check(time.monotonic() < deadline, "an invalid token was not rejected: {}", errors)
        rejected.poll(0.1)

    class Provider(AbstractTokenProvider):
        def token(self):
            return given[0] if given else unsecured("alice")

    producer = kafka.KafkaProducer(bootstrap_servers=bootstrap, security_protocol="SASL_PLAINTEXT",
                                   sasl_mechanism="OAUTHBEARER", sasl_oauth_token_provider=Provider())
    producer.send("t", b"from kafka-python").get(30)
    producer.close()
    return {"signed": bool(given)}


main("confluent-oauth", program)
