"""Starts the image with `docker run`, as scripts and CI services do."""

from pathlib import Path

from client import Client, assert_round_trip
from containers import Container, docker, wait_until

READY = "Kafka Server started"
SERVER = "--bootstrap-server localhost:9092"
PUBLISH = "--publish=127.0.0.1:9092:9092"


def test_health_checks_pass_without_configuration(image: str) -> None:
    health = [f"--health-cmd=kafka-topics {SERVER} --list", "--health-interval=1s"]
    kafka = Container.run(PUBLISH, "--hostname=kafka", *health, image)
    wait_until(lambda: kafka.inspect(".State.Health.Status") == "healthy", kafka.logs)
    for check in [
        f"kafka-topics.sh {SERVER} --list",
        f"/opt/kafka/bin/kafka-topics.sh {SERVER} --list",
        f"./opt/kafka/bin/kafka-broker-api-versions.sh {SERVER}",
        f"/bin/kafka-broker-api-versions {SERVER} | grep -q 'id: 1'",
        f"kafka-cluster.sh cluster-id {SERVER}",
        f"kafka-metadata-quorum {SERVER} describe --status",
        "cub kafka-ready -b kafka:9092 1 5",
        "timeout 5 nc -z localhost 9092",
        "! nc -z localhost 9099",
        "echo > /dev/tcp/kafka/9092",
        "netstat -ltn | grep -q :9092",
        "netstat -lntp | grep -q :9092",
        f"kafka-consumer-groups {SERVER} --list",
        "ps aux | grep -q '[k]afka'",
        '[ "$(id -un)" = appuser ]',
    ]:
        result = kafka.exec("/bin/sh", "-c", check)
        assert result.returncode == 0, (check, result)
    unsupported = kafka.exec("kafka-log-dirs.sh", "--list")
    assert unsupported.returncode == 1
    assert "kafka-log-dirs.sh is not available in this image" in unsupported.stderr
    assert_round_trip("localhost:9092")


def test_init_container_waits_for_the_broker(image: str) -> None:
    docker("network", "create", "tests")
    kafka = Container.run(
        "--name=kafka",
        "--network=tests",
        PUBLISH,
        "--env=KAFKA_LISTENERS=PLAINTEXT://kafka:29092,HOST://:9092",
        "--env=KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://kafka:29092,HOST://localhost:9092",
        "--env=KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=PLAINTEXT:PLAINTEXT,HOST:PLAINTEXT",
        "--env=KAFKA_ZOOKEEPER_CONNECT=zookeeper:2181",
        image,
        *[
            "sh",
            "-c",
            "until [ -f /tmp/start ]; do sleep 0.1; done; exec /etc/confluent/docker/run",
        ],
    )
    commands = """
        kafka-topics --bootstrap-server kafka:29092 --create --topic orders --partitions 3
        echo book | kafka-console-producer --bootstrap-server kafka:29092 --topic orders
        kafka-console-consumer --bootstrap-server kafka:29092 --topic orders \
            --from-beginning --max-messages 1
    """
    init = Container.run("--network=tests", image, "/usr/bin/env", "bash", "-ec", commands)
    init.wait_for_log("retrying")
    kafka.copy("/tmp/start", "")
    assert init.wait_for_exit() == 0
    assert {"Created topic orders.", "book"} <= set(init.logs().splitlines())
    assert Client("localhost:9092").consume(1) == ["book"]


def test_records_survive_a_restart_with_a_mounted_file(image: str, tmp_path: Path) -> None:
    file = tmp_path / "server.properties"
    file.write_text("listeners=PLAINTEXT://:9092\nadvertised.listeners=PLAINTEXT://localhost:19092")
    mount = f"--volume={file}:/mnt/shared/config/server.properties:ro"
    kafka = Container.run("--publish=127.0.0.1:19092:9092", mount, image)
    kafka.wait_for_log(READY)
    assert_round_trip("localhost:19092")
    assert kafka.stop() == 0
    docker("start", kafka.name)
    assert Client("localhost:19092").consume(1) == ["book"]


def test_any_user_can_run_a_read_only_container_in_memory(image: str) -> None:
    restrictions = ["--read-only", "--user=12345", "--cap-drop=ALL"]
    Container.run(PUBLISH, *restrictions, "--env=KLAMM_IN_MEMORY=true", image).wait_for_log(READY)
    assert_round_trip("localhost:9092")


def test_read_only_container_without_a_volume_fails_with_a_remedy(image: str) -> None:
    kafka = Container.run("--read-only", image)
    assert kafka.wait_for_exit() == 1
    assert "KLAMM_IN_MEMORY" in kafka.logs()


def test_node_of_a_cluster_of_containers_fails_with_a_remedy(image: str) -> None:
    voters = "1@kafka:9093,2@kafka-2:9093,3@kafka-3:9093"
    kafka = Container.run(f"--env=KAFKA_CONTROLLER_QUORUM_VOTERS={voters}", image)
    assert kafka.wait_for_exit() == 1
    assert "keep one container" in kafka.logs()
