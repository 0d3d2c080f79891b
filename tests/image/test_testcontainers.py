"""Starts the image with the variables, commands and readiness checks of each Kafka module."""

import subprocess
from pathlib import Path

import pytest
from client import assert_round_trip
from confluent_kafka import KafkaException
from confluent_kafka.admin import AdminClient
from runtime import ADDRESS, HOSTNAME, Container

CLUSTER_ID = "4L6g3nShT-eMCtK--X86sw"
SCRIPT = "/tmp/testcontainers_start.sh"
APACHE = "/etc/kafka/docker"
CONFLUENT = "/etc/confluent/docker"

RUNNING = "Transitioning from RECOVERY to RUNNING"
STARTED_WITH_ZOOKEEPER = r"\[KafkaServer id=\d+\] started"

SKIP_CHECKS = f"echo '' > {CONFLUENT}/ensure"
EDIT_CONFIGURE = f"sed -i '/KAFKA_ZOOKEEPER_CONNECT/d' {CONFLUENT}/configure"
CONFIGURE_AND_LAUNCH = [f"{CONFLUENT}/configure", f"{CONFLUENT}/launch"]


def environment(client: int, broker: int, *, kraft: bool, host: str = "0.0.0.0") -> dict[str, str]:
    variables = {
        "KAFKA_LISTENERS": f"PLAINTEXT://{host}:{client},BROKER://{host}:{broker}",
        "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP": "BROKER:PLAINTEXT,PLAINTEXT:PLAINTEXT",
        "KAFKA_INTER_BROKER_LISTENER_NAME": "BROKER",
        "KAFKA_BROKER_ID": "1",
        "KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR": "1",
        "KAFKA_OFFSETS_TOPIC_NUM_PARTITIONS": "1",
        "KAFKA_TRANSACTION_STATE_LOG_MIN_ISR": "1",
        "KAFKA_LOG_FLUSH_INTERVAL_MESSAGES": str(2**63 - 1),
        "KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS": "0",
    }
    if not kraft:
        return {**variables, "KAFKA_ZOOKEEPER_CONNECT": "localhost:2181"}
    return {
        **with_listener(variables, "CONTROLLER", f"{host}:9094", "PLAINTEXT"),
        "CLUSTER_ID": CLUSTER_ID,
        "KAFKA_NODE_ID": "1",
        "KAFKA_PROCESS_ROLES": "broker,controller",
        "KAFKA_CONTROLLER_LISTENER_NAMES": "CONTROLLER",
        "KAFKA_CONTROLLER_QUORUM_VOTERS": "1@localhost:9094",
    }


def with_listener(variables: dict[str, str], name: str, at: str, protocol: str) -> dict[str, str]:
    listeners, protocols = "KAFKA_LISTENERS", "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP"
    return {
        **variables,
        listeners: f"{variables[listeners]},{name}://{at}",
        protocols: f"{variables[protocols]},{name}:{protocol}",
    }


def wait_for_script(path: str, interpreter: str = "") -> list[str]:
    return ["sh", "-c", f"while [ ! -f {path} ]; do sleep 0.1; done; {interpreter} {path}"]


def script(*lines: str) -> str:
    return "\n".join(["#!/bin/bash", *lines, ""])


def advertise(port: int, others: str) -> str:
    return f"export KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://localhost:{port},{others}"


def start_zookeeper(file: str = "zookeeper.properties") -> list[str]:
    return [
        f"echo 'clientPort=2181' > {file}",
        f"echo 'dataDir=/var/lib/zookeeper/data' >> {file}",
        f"zookeeper-server-start {file} &",
    ]


def append_format(cluster_id: str, more: str = "") -> str:
    arguments = f'--ignore-formatted -t "{cluster_id}" -c /etc/kafka/kafka.properties {more}'
    return f"echo 'kafka-storage format {arguments}' >> {CONFLUENT}/configure"


@pytest.mark.parametrize("vendor", [APACHE, CONFLUENT])
def test_java(kafka: Container, vendor: str) -> None:
    variables = environment(9092, 9093, kraft=True)
    variables = with_listener(variables, "TC-0", f"{HOSTNAME}:19092", "PLAINTEXT")
    kafka.start(variables, wait_for_script(SCRIPT))
    port = kafka.publish(9092)
    others = f"BROKER://{HOSTNAME}:9093,TC-0://{HOSTNAME}:19092"
    kafka.copy(SCRIPT, script(advertise(port, others), f"{vendor}/run"), 0o777)
    kafka.wait_for_log(RUNNING)
    assert_round_trip(port)
    described = kafka.exec("kafka-cluster", "cluster-id", "-b", f"{HOSTNAME}:19092")
    assert described.stdout == f"Cluster ID: {CLUSTER_ID}\n"


@pytest.mark.parametrize("kraft", [False, True])
def test_java_deprecated(kafka: Container, kraft: bool) -> None:
    kafka.start(environment(9093, 9092, kraft=kraft), wait_for_script(SCRIPT))
    port = kafka.publish(9093)
    zookeeper = start_zookeeper("/tmp/zookeeper.properties")
    mode = [EDIT_CONFIGURE, append_format(CLUSTER_ID)] if kraft else zookeeper
    lines = [advertise(port, f"BROKER://{HOSTNAME}:9092"), SKIP_CHECKS, *mode, f"{CONFLUENT}/run"]
    kafka.copy(SCRIPT, script(*lines), 0o777)
    kafka.wait_for_log(RUNNING if kraft else STARTED_WITH_ZOOKEEPER)
    assert_round_trip(port)


@pytest.mark.parametrize("kraft", [False, True])
def test_python(kafka: Container, kraft: bool) -> None:
    kafka.start(environment(9093, 9092, kraft=kraft), wait_for_script("/tc-start.sh", "sh"))
    port = kafka.publish(9093)
    mode = [EDIT_CONFIGURE, append_format(CLUSTER_ID)] if kraft else start_zookeeper()
    lines = [*mode, advertise(port, "BROKER://$(hostname -i):9092"), f". {CONFLUENT}/bash-config"]
    kafka.copy("/tc-start.sh", script(*lines, *CONFIGURE_AND_LAUNCH))
    kafka.wait_for_log("Kafka Server started" if kraft else STARTED_WITH_ZOOKEEPER)
    assert f"advertised as {ADDRESS}:9092" in kafka.logs()
    assert_round_trip(port)


def test_go(kafka: Container) -> None:
    path = "/usr/sbin/testcontainers_start.sh"
    variables = environment(9093, 9092, kraft=True)
    variables["KAFKA_REST_BOOTSTRAP_SERVERS"] = variables["KAFKA_LISTENERS"]
    del variables["CLUSTER_ID"]
    kafka.start(variables, wait_for_script(path, "bash"))
    port = kafka.publish(9093)
    lines = [
        f"source {CONFLUENT}/bash-config",
        advertise(port, f"BROKER://{HOSTNAME}:9092"),
        EDIT_CONFIGURE,
        append_format("$(kafka-storage random-uuid)"),
        SKIP_CHECKS,
    ]
    kafka.copy(path, script(*lines, *CONFIGURE_AND_LAUNCH), 0o755)
    kafka.wait_for_log(RUNNING)
    assert_round_trip(port)


@pytest.mark.parametrize(("vendor", "kraft"), [(APACHE, 1), (CONFLUENT, 1), (CONFLUENT, 0)])
def test_dotnet(kafka: Container, vendor: str, kraft: bool) -> None:
    variables = environment(9092, 9093, kraft=True, host="")
    if not kraft:
        del variables["KAFKA_PROCESS_ROLES"], variables["KAFKA_CONTROLLER_LISTENER_NAMES"]
        variables["KAFKA_ZOOKEEPER_CONNECT"] = "localhost:2181"
    kafka.start(variables, ["/bin/sh", *wait_for_script("/testcontainers.sh")[1:]])
    port = kafka.publish(9092)
    mode = [] if kraft else [SKIP_CHECKS, *start_zookeeper()]
    lines = [*mode, advertise(port, f"BROKER://{ADDRESS}:9093,"), f"exec {vendor}/run"]
    kafka.copy("/testcontainers.sh", script(*lines), 0o755)
    kafka.wait_for_log(RUNNING if kraft else STARTED_WITH_ZOOKEEPER)
    assert_round_trip(port)


def wait_for_ports(kafka: Container, *ports: int) -> None:
    """Waits until each of the three checks of the Node.js module finds the ports."""
    for port in ports:
        for check in [
            f"cat /proc/net/tcp* | awk '{{print $2}}' | grep -i :{port:04x}",
            f"nc -vz -w 1 localhost {port}",
            f"</dev/tcp/localhost/{port}",
        ]:
            kafka.wait_until(lambda check=check: kafka.exec("/bin/sh", "-c", check).returncode == 0)


@pytest.mark.parametrize("kraft", [False, True])
def test_node_with_sasl(kafka: Container, kraft: bool, tmp_path: Path) -> None:
    key, certificate, keystore = (tmp_path / name for name in ["key", "certificate", "keystore"])
    request = ["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=localhost"]
    subprocess.run([*request, "-keyout", key, "-out", certificate], check=True)
    export = ["openssl", "pkcs12", "-export", "-passout", "pass:changeit"]
    subprocess.run([*export, "-inkey", key, "-in", certificate, "-out", keystore], check=True)
    kafka.copy("/etc/kafka/secrets/server.keystore.pfx", keystore.read_bytes())
    variables = {
        **with_listener(environment(9093, 9092, kraft=kraft), "SECURE", "0.0.0.0:9096", "SASL_SSL"),
        "KAFKA_ADVERTISED_LISTENERS": "BROKER://localhost:9092",
        "KAFKA_CONFLUENT_SUPPORT_METRICS_ENABLE": "false",
        "KAFKA_SSL_PROTOCOL": "TLSv1.2",
        "KAFKA_SSL_KEYSTORE_LOCATION": "/etc/kafka/secrets/server.keystore.pfx",
        "KAFKA_SSL_KEYSTORE_PASSWORD": "changeit",
        "KAFKA_SSL_KEYSTORE_TYPE": "PKCS12",
        "KAFKA_SASL_ENABLED_MECHANISMS": "SCRAM-SHA-512",
        "KAFKA_LISTENER_NAME_SECURE_SCRAM-SHA-512_SASL_JAAS_CONFIG": (
            "org.apache.kafka.common.security.scram.ScramLoginModule required;"
        ),
    }
    kafka.start(variables, wait_for_script(SCRIPT))
    port, secure = kafka.publish(9093), kafka.publish(9096)
    add_user = append_format(CLUSTER_ID, '--add-scram "SCRAM-SHA-512=[name=app,password=secret]"')
    mode = [add_user] if kraft else [SKIP_CHECKS, *start_zookeeper()]
    others = f"BROKER://{HOSTNAME}:9092,SECURE://localhost:{secure}"
    kafka.copy(SCRIPT, script(advertise(port, others), *mode, f"{CONFLUENT}/run"), 0o777)
    wait_for_ports(kafka, 9093, 9096)
    if not kraft:
        wait_for_ports(kafka, 2181)
        alter = [
            "kafka-configs",
            "--alter",
            "--zookeeper",
            "localhost:2181",
            "--entity-type",
            "users",
        ]
        user = ["--entity-name", "app", "--add-config", "SCRAM-SHA-512=[password=secret]"]
        altered = kafka.exec(*alter, *user)
        assert altered.returncode == 0, altered.stderr

    security = {
        "security.protocol": "SASL_SSL",
        "ssl.ca.location": str(certificate),
        "sasl.mechanism": "SCRAM-SHA-512",
        "sasl.username": "app",
        "sasl.password": "secret",
    }
    assert_round_trip(secure, security)
    invalid = {**security, "bootstrap.servers": f"localhost:{secure}", "sasl.password": "other"}
    with pytest.raises(KafkaException):
        AdminClient(invalid).list_topics(timeout=2)
    assert AdminClient({"bootstrap.servers": f"localhost:{port}"}).list_topics(timeout=60).topics
