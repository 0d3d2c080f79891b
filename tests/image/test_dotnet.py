"""Starts the image with the variables and scripts of Testcontainers for .NET.

A release is built without a .NET SDK, so the module itself does not run.
"""

import pytest
from client import assert_round_trip
from containers import Container

VARIABLES = {
    "KAFKA_LISTENERS": "PLAINTEXT://:9092,BROKER://:9093,CONTROLLER://:9094",
    "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP": "BROKER:PLAINTEXT,PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT",
    "KAFKA_INTER_BROKER_LISTENER_NAME": "BROKER",
    "KAFKA_BROKER_ID": "1",
    "KAFKA_NODE_ID": "1",
    "KAFKA_CONTROLLER_QUORUM_VOTERS": "1@localhost:9094",
    "KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR": "1",
    "KAFKA_OFFSETS_TOPIC_NUM_PARTITIONS": "1",
    "KAFKA_TRANSACTION_STATE_LOG_MIN_ISR": "1",
    "KAFKA_LOG_FLUSH_INTERVAL_MESSAGES": str(2**63 - 1),
    "KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS": "0",
    "CLUSTER_ID": "4L6g3nShT-eMCtK--X86sw",
}
KRAFT = {
    "KAFKA_PROCESS_ROLES": "broker,controller",
    "KAFKA_CONTROLLER_LISTENER_NAMES": "CONTROLLER",
}
ZOOKEEPER = {"KAFKA_ZOOKEEPER_CONNECT": "localhost:2181"}
START_ZOOKEEPER = """
echo '' > /etc/confluent/docker/ensure
echo 'clientPort=2181' > zookeeper.properties
echo 'dataDir=/var/lib/zookeeper/data' >> zookeeper.properties
zookeeper-server-start zookeeper.properties &
"""
SCRIPT = "/testcontainers.sh"


@pytest.mark.parametrize(
    ("vendor", "kraft"), [("kafka", True), ("confluent", True), ("confluent", False)]
)
def test_start_script_runs(image: str, vendor: str, kraft: bool) -> None:
    variables = [
        f"--env={name}={value}"
        for name, value in (VARIABLES | (KRAFT if kraft else ZOOKEEPER)).items()
    ]
    command = ["/bin/sh", "-c", f"while [ ! -f {SCRIPT} ]; do sleep 0.1; done; {SCRIPT}"]
    kafka = Container.run("--publish=127.0.0.1:19092:9092", *variables, image, *command)
    address = kafka.inspect(".NetworkSettings.Networks.bridge.IPAddress")
    lines = [
        "#!/bin/bash",
        "" if kraft else START_ZOOKEEPER,
        f"export KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://localhost:19092,BROKER://{address}:9093,",
        f"exec /etc/{vendor}/docker/run",
    ]
    kafka.copy(SCRIPT, "\n".join(lines))
    kafka.wait_for_log("from RECOVERY to RUNNING" if kraft else r"\[KafkaServer id=\d+\] started")
    assert_round_trip("localhost:19092")
