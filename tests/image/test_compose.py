"""Runs the compose files of the guide with Docker Compose."""

import re
import subprocess
import urllib.request
from pathlib import Path

import pytest
from client import Client, assert_round_trip
from containers import TIMEOUT_S, Container, docker

GUIDE = Path(__file__).parents[2] / "docs/guides/container-image.md"
THREE_BROKERS = ["localhost:29092", "localhost:29093", "localhost:29094"]

pytestmark = pytest.mark.usefixtures("image")


def example(heading: str) -> str:
    """Returns the first YAML block after a heading of the guide."""
    match = re.search(rf"# {heading}\n.*?```yaml\n(.*?)```", GUIDE.read_text(), re.DOTALL)
    assert match, f"{GUIDE} has no YAML after the heading {heading!r}"
    return match[1]


def compose(project: Path, *arguments: str) -> None:
    command = ["docker-compose", "--project-name=guide", *arguments]
    subprocess.run(command, cwd=project, check=True, timeout=TIMEOUT_S)


def start_with_topics(project: Path) -> None:
    compose(project, "up", "--detach", "--pull=never")
    assert Container("guide-topics-1").wait_for_exit() == 0


def test_volume_keeps_records_and_offsets_for_a_new_container(tmp_path: Path) -> None:
    (tmp_path / "compose.yaml").write_text(example("Docker Compose"))
    start_with_topics(tmp_path)
    client = Client("localhost:29092")
    assert "orders" in client.metadata().topics
    client.produce("book")
    client.produce("pen")
    assert client.consume(1, group="shop") == ["book"]

    compose(tmp_path, "down")
    assert docker("ps", "--all", "--quiet") == ""
    start_with_topics(tmp_path)
    assert client.consume(2) == ["book", "pen"]
    assert client.consume(1, group="shop") == ["pen"]


def test_three_brokers_fail_over_on_a_read_only_root(tmp_path: Path) -> None:
    (tmp_path / "compose.yaml").write_text(example("Docker Compose"))
    (tmp_path / "compose.override.yaml").write_text("""
services:
  kafka:
    read_only: true
    environment: { KLAMM_OPTS: "--brokers 3 --topic orders:1:3 --http 0.0.0.0:8080" }
    ports: ["29093-29094:29093-29094", "127.0.0.1:8080:8080"]
""")
    start_with_topics(tmp_path)
    assert "Read-only file system" in Container("guide-kafka-1").exec("touch", "/tmp/file").stderr
    client = Client("localhost:29092")
    assert client.brokers() == THREE_BROKERS
    client.produce("book")
    leader = client.metadata().topics["orders"].partitions[0].leader

    fail_over = "http://localhost:8080/v1/topics/orders/partitions/0/fail-over"
    urllib.request.urlopen(fail_over, data=b"", timeout=TIMEOUT_S).close()
    client.produce("pen")
    survivors = Client(",".join(THREE_BROKERS))
    assert survivors.metadata().topics["orders"].partitions[0].leader in {1, 2, 3} - {leader}
    assert survivors.consume(2) == ["book", "pen"]


def test_one_container_runs_a_file_with_several_brokers(image: str, tmp_path: Path) -> None:
    broker = """
  kafka-{id}:
    image: apache/kafka
    ports: ["{port}:9092"]
    environment:
      KAFKA_LISTENERS: IN://:19092,OUT://:9092
      KAFKA_ADVERTISED_LISTENERS: IN://kafka-{id}:19092,OUT://localhost:{port}
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: IN:PLAINTEXT,OUT:PLAINTEXT"""
    brokers = "".join(broker.format(id=id, port=29091 + id) for id in [1, 2, 3])
    init = "\n  init: {image: apache/kafka, command: kafka-topics --create --topic orders}"
    (tmp_path / "docker-compose.yml").write_text(f"services:{brokers}{init}")
    (tmp_path / "klamm.yml").write_text(example("Several brokers"))
    tmp_path.chmod(0o755)
    compose(tmp_path, "--file=klamm.yml", "up", "--detach", "--pull=never")
    Container("guide-klamm-1").wait_for_log("Kafka Server started")

    neighbor = ["run", "--network=guide_default", image]
    for address in ["kafka-1:19092", "kafka-3:19092"]:
        docker(*neighbor, "cub", "kafka-ready", "-b", address, 3, 30)
        assert (
            docker(*neighbor, "kafka-topics", "--list", "--bootstrap-server", address) == "orders"
        )
    assert_round_trip(*THREE_BROKERS)
