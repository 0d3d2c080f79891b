"""Failures without a fault: the configuration of the cluster, of the topics and of the clients."""

import json
import os
import socket
import struct
import time
from urllib.request import ProxyHandler, Request, build_opener

from confluent_kafka import Consumer, KafkaException, TopicPartition
from confluent_kafka.admin import (
    AclBinding,
    AclOperation,
    AclPermissionType,
    AdminClient,
    NewTopic,
    ResourcePatternType,
    ResourceType,
)

from support import (
    DEADLINE,
    WAIT,
    TestFailed,
    Unproven,
    admin,
    await_assignment,
    case,
    child,
    consumer,
    eventually,
    expect,
    in_child,
    producer,
    receive,
    receive_and_close,
    send,
    settings,
    steps,
    stored,
    try_send,
    wait,
)

# Start position


@case("--topic orders:1", "records-skipped", ["latest offset"], "set auto.offset.reset=earliest")
def latest_offset_race(fixed):
    """The record is written after subscribe(), but before the consumer has a position."""
    reader = consumer("orders", {"auto.offset.reset": "earliest" if fixed else "latest"})
    send("orders", [b"tea"])
    expect(receive_and_close(reader, 1), [b"tea"])


@case(
    "--topic orders:1 --topic orders-b:1",
    None,
    ["first-test fetched 1 of the 2 records", "second-test fetched 2 of the 2 records"],
    Unproven("give each test its own topics"),
)
def leftover_records(fixed):
    """The second test uses a new group on the same topic, and reads the first test's record."""
    send("orders", [b"tea"], client="first-shop")
    if receive_and_close(consumer("orders", group="first-test"), 1) != [b"tea"]:
        raise RuntimeError("the first test failed")
    topic = "orders-b" if fixed else "orders"
    send(topic, [b"cake"], client="second-shop")
    expect(receive_and_close(consumer(topic, group="second-test"), 1), [b"cake"])


# Group membership


@case(
    "--topic orders:2",
    None,
    ["billing (members ", "service", "checker"],
    Unproven("give each consumer that must see every record its own group.id"),
)
def shared_group(fixed):
    """The test's consumer has the application's group id, so each gets half of the records."""
    service = consumer("orders", client="service")
    checker = consumer("orders", group="audit" if fixed else "billing")
    deadline = time.monotonic() + 10
    while [len(each.assignment()) for each in (service, checker)] != [2 if fixed else 1] * 2:
        if time.monotonic() > deadline:
            raise RuntimeError("the group did not become stable")
        service.poll(0.05)
        checker.poll(0.05)
    writer = producer()
    writer.produce("orders", b"tea", partition=0)
    writer.produce("orders", b"cake", partition=1)
    writer.flush(WAIT)
    receive(service, 2, 1.5)
    values = receive_and_close(checker, 2, 2)
    service.close()
    expect(sorted(values), [b"cake", b"tea"])


@case(
    "--topic orders:1 --config group.initial.rebalance.delay.ms=5000",
    "join-pending",
    ["which is 5 s"],
    "set group.initial.rebalance.delay.ms=0",
    "--topic orders:1",
)
def initial_rebalance_delay(_fixed):
    """The cluster has a delay like Kafka's, and the test cannot wait longer."""
    send("orders", [b"tea"])
    expect(receive_and_close(consumer("orders"), 1), [b"tea"])


@case(
    "--topic orders:1 --config group.initial.rebalance.delay.ms=3000",
    "join-pending",
    ["which is 3 s"],
    "wait longer for the records",
)
def wait_shorter_than_join(fixed):
    """The test waits for less time than the group's first rebalance takes."""
    send("orders", [b"tea"])
    reader = consumer("orders")
    expect(receive_and_close(reader, 1, 10 if fixed else 1.5), [b"tea"])


@child
def earlier_test(fixed):
    reader = consumer("orders", client="first-checker")
    await_assignment(reader)
    if fixed:
        reader.close()
    os._exit(0)


@case(
    "--topic orders:1",
    "member-not-closed",
    ["first-checker disconnected"],
    "close every consumer that you no longer poll",
)
def unclosed_member(fixed):
    """An earlier test exited without leaving the group, so the next rebalance waits for it."""
    in_child(earlier_test, fixed)
    send("orders", [b"tea"])
    reader = consumer("orders")
    values = receive(reader, 1)
    if values:  # Otherwise close() would wait for the rebalance.
        reader.close()
    expect(values, [b"tea"])


# Topics and partitions


@case(
    "--topic order-events:1",
    "topic-not-read",
    ["order_event (auto-created) got 1 record that no consumer fetched"],
    Unproven("correct the topic's name"),
)
def wrong_topic_name(fixed):
    """The producer misspells the topic, which the broker creates automatically."""
    send("order-events" if fixed else "order_event", [b"tea"])
    expect(receive_and_close(consumer("order-events"), 1), [b"tea"])


@case(
    "--topic payments:1",
    "topic-created-late",
    ["orders-0"],
    "create the topic and its partitions before the consumer starts",
)
def topic_created_late(fixed):
    """One of two subscribed topics is created after the join, and the next refresh is minutes away."""
    if fixed:
        producer().list_topics("orders", WAIT)
    reader = consumer("payments,orders")
    await_assignment(reader)
    receive(reader, 1, 1.5)
    send("orders", [b"tea"])
    expect(receive_and_close(reader, 1), [b"tea"])


@case(
    "--topic order-req --topic order-res",
    "topic-not-read",
    ["application that links"],
    Unproven("start the application that links the topics"),
)
def application_not_started(fixed):
    """Nothing responds to the request, and the two topics happen to have similar names."""
    send("order-req", [b"tea"])
    if fixed:
        send(
            "order-res",
            receive_and_close(
                consumer("order-req", client="service", group="service"), 1, DEADLINE
            ),
            client="service",
        )
    expect(receive_and_close(consumer("order-res"), 1, wait(fixed)), [b"tea"])


@case(
    "--topic orders:2",
    "partition-missing",
    ["orders-2", "2 partitions"],
    "use a partition that exists",
)
def missing_partition(fixed):
    """The test counts partitions from 1."""
    writer = producer()
    writer.produce("orders", b"tea", partition=1)
    writer.flush(DEADLINE)
    reader = Consumer(settings("checker", {"group.id": "billing", "auto.offset.reset": "earliest"}))
    reader.assign([TopicPartition("orders", 1 if fixed else 2)])
    expect(receive_and_close(reader, 1, wait(fixed)), [b"tea"])


@case("--topic orders:1", "topic-empty", ["1 partition"], Unproven("use a partition that exists"))
def send_to_missing_partition(fixed):
    """The client rejects the record without a request, and nothing checks the result."""
    writer = producer()
    writer.produce("orders", b"tea", partition=0 if fixed else 1)
    writer.flush(WAIT)
    expect(receive_and_close(consumer("orders"), 1, wait(fixed)), [b"tea"])


# Connections


@case(
    "--topic orders:1",
    "no-client",
    [],
    Unproven("give the application this cluster's bootstrap servers"),
)
def other_bootstrap_address(fixed):
    """The application keeps an address of its own, and never contacts the test cluster."""
    with socket.socket() as reserved:  # Bound but not listening, so it refuses connections.
        reserved.bind(("127.0.0.1", 0))
        extra = {} if fixed else {"bootstrap.servers": f"127.0.0.1:{reserved.getsockname()[1]}"}
        expect(try_send("orders", [b"tea"], extra), 1)


@case(
    "--topic orders:1",
    "handshake-failed",
    ["unsupported Produce version 2"],
    Unproven("configure the client for a Kafka version that the cluster supports"),
)
def old_protocol_version(fixed):
    """Kafka 4.0 has removed the request versions of Kafka 0.10."""
    from kafka import KafkaProducer

    servers = settings("")["bootstrap.servers"]
    writer = KafkaProducer(
        bootstrap_servers=servers,
        api_version=None if fixed else (0, 10, 2),
        enable_idempotence=False,
    )
    sent = writer.send("orders", b"tea")
    expect(eventually(sent.succeeded, wait(fixed)), True)


@case(
    "--brokers 1 --topic orders:1:1 --advertise 127.0.0.2",
    "address-unreachable",
    ["127.0.0.2"],
    Unproven(
        "advertise an address that the client can reach, with --advertise or advertised.listeners"
    ),
    "--brokers 1 --topic orders:1:1",
)
def wrong_advertised_address(_fixed):
    """The bootstrap address works, but nothing listens on the address in the metadata."""
    port = os.environ["KLAMM_BOOTSTRAP_SERVERS"].rsplit(":", 1)[1]
    expect(try_send("orders", [b"tea"], {"bootstrap.servers": f"127.0.0.1:{port}"}), 1)


@case(
    "--topic orders:1",
    "handshake-failed",
    ["TLS"],
    Unproven("use the security.protocol and the TLS settings that the listener requires"),
)
def tls_to_plaintext_port(fixed):
    """The client keeps the security protocol of production."""
    expect(try_send("orders", [b"tea"], {"security.protocol": "plaintext" if fixed else "ssl"}), 1)


@case(
    "--topic orders:1 --user app:app-secret",
    "authentication-failed",
    ["shop", "password"],
    Unproven("use a SASL mechanism and credentials that the listener accepts"),
)
def wrong_password(fixed):
    """The client has the password of another environment."""
    login = {
        "security.protocol": "sasl_plaintext",
        "sasl.mechanism": "PLAIN",
        "sasl.username": "app",
    }
    expect(
        try_send(
            "orders", [b"tea"], {**login, "sasl.password": "app-secret" if fixed else "other"}
        ),
        1,
    )


# Rejected requests


@case(
    "--topic orders:1 --config message.max.bytes=1000",
    "request-rejected",
    ["MESSAGE_TOO_LARGE", "is 1000"],
    Unproven("send smaller records"),
    is_quick=True,
)
def record_too_large(fixed):
    """The client's limit is higher than the broker's."""
    expect(try_send("orders", [b"x" * (10 if fixed else 2000)]), 1)


@case(
    "--topic orders:1:1:max.message.bytes=1000",
    "request-rejected",
    ["MESSAGE_TOO_LARGE", "is 1000"],
    Unproven("increase the topic's max.message.bytes"),
    "--topic orders:1:1:max.message.bytes=5000",
)
def topic_limit_too_low(_fixed):
    """The records must be this large."""
    expect(try_send("orders", [b"x" * 2000]), 1)


@case(
    "--config auto.create.topics.enable=false",
    "request-rejected",
    ["no topic orders"],
    Unproven("create the topic before the client uses it"),
    "--topic orders",
)
def topic_not_created(_fixed):
    """The test relies on the automatic creation of topics."""
    expect(try_send("orders", [b"tea"]), 1)


@case(
    "--brokers 1",
    "request-rejected",
    ["INVALID_REPLICATION_FACTOR"],
    Unproven("use at most as many replicas as there are brokers"),
)
def too_many_replicas(fixed):
    """The application creates its topic with the replication factor of production."""
    client = admin()
    result = client.create_topics([NewTopic("orders", 1, 1 if fixed else 3)])["orders"]
    expect(result.exception(DEADLINE), None)


@case(
    "--brokers 1 --config transaction.state.log.segment.bytes=100000",
    "request-rejected",
    ["creation of topic __transaction_state failed"],
    Unproven("set transaction.state.log.segment.bytes to at least 1048576"),
    "--brokers 1 --config transaction.state.log.segment.bytes=1048576",
    name="transaction-topic-segment-size",
)
@case(
    "--brokers 1 --config transaction.state.log.replication.factor=3",
    "request-rejected",
    ["creation of topic __transaction_state failed"],
    Unproven("set transaction.state.log.replication.factor to at most the number of brokers"),
    "--brokers 1",
)
def transaction_topic_replication(fixed):
    """The transaction log cannot be created with these settings."""
    try:
        producer({"transactional.id": "shop-1"}).init_transactions(wait(fixed))
    except KafkaException as error:
        raise TestFailed(error) from error


@case(
    "--topic orders:1 --config auto.create.topics.enable=false",
    "request-rejected",
    ["no topic ordres", "topics: orders "],
    Unproven("correct the topic's name"),
)
def unknown_topic(fixed):
    """The broker does not create the misspelled topic."""
    expect(try_send("orders" if fixed else "ordres", [b"tea"]), 1)


@case(
    "--brokers 1 --topic orders:1:1 --config offsets.topic.segment.bytes=100000",
    "request-rejected",
    ["creation of topic __consumer_offsets failed"],
    Unproven("set offsets.topic.segment.bytes to at least 1048576"),
    "--brokers 1 --topic orders:1:1 --config offsets.topic.segment.bytes=1048576",
    name="offsets-topic-segment-size",
)
@case(
    "--brokers 1 --topic orders:1:1 --config offsets.topic.replication.factor=3",
    "request-rejected",
    ["creation of topic __consumer_offsets failed"],
    Unproven("set offsets.topic.replication.factor to at most the number of brokers"),
    "--brokers 1 --topic orders:1:1",
)
def offsets_topic_replication(_fixed):
    """The offsets topic cannot be created with these settings, so no group has a coordinator."""
    send("orders", [b"tea"])
    expect(receive_and_close(consumer("orders"), 1), [b"tea"])


@case(
    "--topic orders:1 --user admin:admin-secret --user app:app-secret --config authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer --config super.users=User:admin",
    "request-rejected",
    ["no ACL allows User:app", "group billing"],
    Unproven("add an ACL that allows it"),
)
def missing_group_acl(fixed):
    """The user may read the topic, but not use the group."""

    def login(user):
        return {
            "security.protocol": "sasl_plaintext",
            "sasl.mechanism": "PLAIN",
            "sasl.username": user,
            "sasl.password": f"{user}-secret",
        }

    resources = [(ResourceType.TOPIC, "orders")] + [(ResourceType.GROUP, "billing")] * fixed
    rule = (
        ResourcePatternType.LITERAL,
        "User:app",
        "*",
        AclOperation.READ,
        AclPermissionType.ALLOW,
    )
    client = AdminClient(settings("setup", login("admin")))
    for result in client.create_acls([AclBinding(*each, *rule) for each in resources]).values():
        result.result(WAIT)
    send("orders", [b"tea"], login("admin"))
    expect(receive_and_close(consumer("orders", login("app")), 1), [b"tea"])


# Records that do not arrive


@child
def short_script(fixed):
    writer = producer({"linger.ms": 5000})
    writer.produce("orders", b"tea")
    writer.poll(1.5)  # The script's other work; the client fetches the topic's metadata meanwhile.
    if fixed:
        writer.flush(WAIT)


@case(
    "--topic orders:1",
    "topic-empty",
    ["shop requested"],
    Unproven("flush the producer before it exits"),
)
def unflushed_producer(fixed):
    """The producer's process exits while the record is still in its buffer."""
    in_child(short_script, fixed)
    expect(receive_and_close(consumer("orders"), 1), [b"tea"])


@case(
    "--topic orders:1",
    "blocked-by-transaction",
    ["shop-1", "read_committed"],
    "commit the transaction before you wait for its records",
)
def open_transaction(fixed):
    """The test reads with read_committed before the producer has committed."""
    writer = producer({"transactional.id": "shop-1"})
    writer.init_transactions(10)
    writer.begin_transaction()
    writer.produce("orders", b"tea")
    writer.flush(WAIT)
    if fixed:
        writer.commit_transaction(10)
    values = receive_and_close(consumer("orders", {"isolation.level": "read_committed"}), 1)
    if not fixed:  # The teardown ends the transaction, as a test framework does.
        writer.abort_transaction(10)
    expect(values, [b"tea"])


@case("--topic orders:1", "fetch-held", ["fetch.min.bytes is 10000"], "reduce fetch.min.bytes")
def large_fetch_minimum(fixed):
    """The consumer is tuned for the throughput of production."""
    send("orders", [b"tea"])
    tuning = {"fetch.min.bytes": 1 if fixed else 10_000, "fetch.wait.max.ms": 30_000}
    expect(receive(consumer("orders", tuning), 1), [b"tea"])


@case(
    "--topic orders:1 --config log.retention.check.interval.ms=100",
    "records-expired",
    ["retention.ms", "in seconds"],
    "set each record's timestamp to the current time in milliseconds",
)
def old_timestamp(fixed):
    """The record's timestamp is in seconds, so it is from 1970."""
    writer = producer()
    writer.produce("orders", b"tea", timestamp=int(time.time() * (1000 if fixed else 1)))
    writer.flush(WAIT)
    deadline = time.monotonic() + (0 if fixed else WAIT)
    inspector = Consumer(settings("inspector", {"group.id": "inspector"}))
    while (
        time.monotonic() < deadline
        and inspector.get_watermark_offsets(TopicPartition("orders", 0))[0] == 0
    ):
        inspector.poll(0.1)
    expect(receive_and_close(consumer("orders"), 1), [b"tea"])


@case(
    "--topic orders:1",
    "leftover-offsets",
    ["had committed offset 1"],
    "give each test its own group",
)
def leftover_offsets(fixed):
    """The second test reads the same record with the first test's group."""
    send("orders", [b"tea"])
    receive_and_close(consumer("orders"), 1)
    expect(
        receive_and_close(consumer("orders", group="audit" if fixed else "billing"), 1), [b"tea"]
    )


@case(
    "--topic orders:1 --config group.min.session.timeout.ms=1000",
    "poll-interval-exceeded",
    ["checker"],
    Unproven("increase max.poll.interval.ms"),
)
def slow_handler(fixed):
    """The handler takes longer than the poll interval, so the consumer loses its partition."""
    send("orders", [b"tea"])
    limits = {"session.timeout.ms": 2000, "max.poll.interval.ms": 60_000 if fixed else 2000}
    reader = consumer("orders", limits)
    receive(reader, 1)
    time.sleep(5)  # The handler's work.
    message = reader.poll(0.1)
    reader.close()
    expect(message is not None and message.error() is not None, False)


# Records that arrive, but not as expected


@case(
    "--topic orders:3",
    None,
    ["orders got 12 records in 3 partitions"],
    Unproven("give the records whose order matters the same key"),
)
def order_across_partitions(fixed):
    """The test expects the order of writing from records in different partitions."""
    writer = producer()
    values = [b"step-%d" % step for step in range(12)]
    for value in values:
        writer.produce("orders", value, key=b"customer" if fixed else value)
    writer.flush(WAIT)
    expect(receive_and_close(consumer("orders"), len(values)), values)


@case(
    "--topic orders:1 --schema-registry 0",
    "value-not-decodable",
    ["magic byte"],
    "write the values with the serializer for the topic's schema",
)
def serializer_mismatch(fixed):
    """The topic has a registered schema, but the test writes plain JSON."""
    header = register_order_schema()
    send("orders", [(header if fixed else b"") + b'{"item": "tea"}'])
    values = receive_and_close(consumer("orders"), 1)
    # The application's error handler drops what it cannot deserialize.
    expect([json.loads(each[5:]) for each in values if each.startswith(header)], [{"item": "tea"}])


@case(
    "--topic orders:1 --topic orders.DLT:1 --schema-registry 0",
    None,
    ["orders-dlt (auto-created) got 1 record", "orders.DLT got no records"],
    Unproven("write to the dead-letter topic that the test reads"),
    is_quick=True,
)
def wrong_dead_letter_topic(fixed):
    """The poison pill is the test's own, and so is not the problem."""
    register_order_schema()
    steps("insert-poison-pill orders-0")
    send(
        "orders.DLT" if fixed else "orders-dlt", receive_and_close(consumer("orders"), 1, DEADLINE)
    )
    expect(len(stored("orders.DLT")), 1)


def register_order_schema():
    """Returns the header of the values that have the schema."""
    schema = {"type": "object", "properties": {"item": {"type": "string"}}}
    request = Request(
        os.environ["SCHEMA_REGISTRY_URL"] + "/subjects/orders-value/versions",
        json.dumps({"schemaType": "JSON", "schema": json.dumps(schema)}).encode(),
        {"Content-Type": "application/json"},
    )
    with build_opener(ProxyHandler({})).open(request, timeout=WAIT) as response:
        return struct.pack(">bI", 0, json.load(response)["id"])
