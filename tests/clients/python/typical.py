"""Runs a typical test for each line of stdin. The second argument selects the client."""

import sys

import confluent_kafka
import kafka

BOOTSTRAP, CLIENT = sys.argv[1:]
TOPIC = "typical"


def poll_until_record(poll, keep):
    while not poll():
        pass
    if keep:
        print("done", flush=True)
        while True:
            poll()


def with_librdkafka(group, keep):
    config = {"bootstrap.servers": BOOTSTRAP}
    producer = confluent_kafka.Producer(config)
    for partition in range(2):
        producer.produce(TOPIC, b"a", partition=partition)
    producer.flush()
    config |= {"group.id": group, "auto.offset.reset": "earliest", "enable.auto.commit": False}
    consumer = confluent_kafka.Consumer(config)
    consumer.subscribe([TOPIC])
    poll_until_record(lambda: (record := consumer.poll(0.1)) and not record.error(), keep)
    consumer.commit(asynchronous=False)
    consumer.close()


def with_kafka_python(group, keep):
    servers = BOOTSTRAP.split(",")
    producer = kafka.KafkaProducer(bootstrap_servers=servers)
    for partition in range(2):
        producer.send(TOPIC, b"a", partition=partition).get()
    producer.close()
    consumer = kafka.KafkaConsumer(
        TOPIC,
        bootstrap_servers=servers,
        group_id=group,
        auto_offset_reset="earliest",
        enable_auto_commit=False,
    )
    # This client never completes a rejoin for new metadata if a poll times out during it.
    poll_until_record(lambda: consumer.poll(60_000), keep)
    consumer.commit()
    consumer.close()


for line in sys.stdin:
    ending, name = line.split()
    run = {"librdkafka": with_librdkafka, "kafka-python": with_kafka_python}[CLIENT]
    run(name, ending == "keep")
    print("done", flush=True)
