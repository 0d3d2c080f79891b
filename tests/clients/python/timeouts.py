"""Measures when a client's default delivery timeout and session timeout expire.

Run it under `klamm run --http 0 --topic timeouts:1:3`. The arguments are the bootstrap servers and
the client's name, or `--` and a command that behaves like `timeouts.py BOOTSTRAP NAME`:

- With the further argument `send`, it prints a line after a record has been acknowledged. After a
  line of input, it sends another record, and prints a line when that has failed.
- With `join`, it prints a line when it has an assignment, and keeps polling.
"""

import asyncio
import json
import os
import subprocess
import sys
import time
import urllib.request

TOPIC = GROUP = "timeouts"
BOOTSTRAP = sys.argv[1]


def say(line):
    print(line, flush=True)


def librdkafka(role):
    import confluent_kafka

    if role == "send":
        producer = confluent_kafka.Producer({"bootstrap.servers": BOOTSTRAP})
        while True:
            producer.produce(TOPIC, b"a", on_delivery=lambda error, _: say(error))
            producer.flush()
            input()
    consumer = confluent_kafka.Consumer({"bootstrap.servers": BOOTSTRAP, "group.id": GROUP})
    consumer.subscribe([TOPIC], on_assign=lambda *_: say("assigned"))
    while True:
        consumer.poll(1)


def kafka_python(role):
    import kafka

    servers = BOOTSTRAP.split(",")
    if role == "send":
        producer = kafka.KafkaProducer(bootstrap_servers=servers, acks="all")
        while True:
            producer.send(TOPIC, b"a").add_callback(lambda _: say(None)).add_errback(say)
            input()
    consumer = kafka.KafkaConsumer(TOPIC, bootstrap_servers=servers, group_id=GROUP)
    # This client never completes a rejoin for new metadata if a poll times out during it.
    consumer.partitions_for_topic(TOPIC)
    while True:
        consumer.poll(100)
        if consumer.assignment():
            say("assigned")


async def with_aiokafka(role):
    import aiokafka

    if role == "send":
        async with aiokafka.AIOKafkaProducer(bootstrap_servers=BOOTSTRAP, acks="all") as producer:
            while True:
                sent = producer.send_and_wait(TOPIC, b"a")
                (result,) = await asyncio.gather(sent, return_exceptions=True)
                say(repr(result) if isinstance(result, Exception) else None)
                input()
    async with aiokafka.AIOKafkaConsumer(TOPIC, bootstrap_servers=BOOTSTRAP, group_id=GROUP):
        say("assigned")
        await asyncio.Event().wait()


def control(path, body=None):
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with opener.open(os.environ["KLAMM_HTTP_URL"] + path, body) as response:
        return json.load(response)


def start(command):
    client = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
    assert client.stdout.readline().strip() in ("None", "assigned")
    return client


def measure(command):
    member = start([*command, "join"])
    started = time.monotonic()
    member.kill()
    while control(f"/v1/groups/{GROUP}")["members"]:
        time.sleep(0.05)
    session = time.monotonic() - started

    producer = start([*command, "send"])
    assert control("/v1/steps", f"not-enough-replicas {TOPIC}".encode())["passed"]
    started = time.monotonic()
    print(file=producer.stdin, flush=True)
    error = producer.stdout.readline().strip()
    delivery = time.monotonic() - started
    producer.kill()
    assert error not in ("", "None")
    say(f"OK timeouts session={session:.2f} delivery={delivery:.2f}")


CLIENTS = {
    "librdkafka": librdkafka,
    "kafka-python": kafka_python,
    "aiokafka": lambda role: asyncio.run(with_aiokafka(role)),
}
if sys.argv[2] == "--":
    measure(sys.argv[3:])
elif len(sys.argv) == 3:
    measure([sys.executable, *sys.argv])
else:
    CLIENTS[sys.argv[2]](sys.argv[3])
