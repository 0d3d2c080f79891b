"""Builds and runs the minimal image as packages/image/README.md describes."""

from pathlib import Path

import pytest
from client import assert_round_trip
from containers import Container, docker


@pytest.fixture
def minimal(image: str, archive: Path) -> str:
    docker("build", "--tag=klamm", archive.with_name("image"))
    return "klamm"


def test_default_command_serves_three_brokers_until_stopped(minimal: str) -> None:
    klamm = Container.run("--read-only", "--publish=127.0.0.1:9092-9094:9092-9094", minimal)
    assert_round_trip("localhost:9092", "localhost:9093", "localhost:9094")
    assert klamm.stop() == 0


def test_containers_and_the_host_use_different_listeners(minimal: str, image: str) -> None:
    docker("network", "create", "tests")
    options = ["--name=kafka", "--network=tests", "--publish=127.0.0.1:19092-19094:19092-19094"]
    serve = "serve --host 0.0.0.0 --advertise kafka --listener outside=0.0.0.0:19092@localhost"
    Container.run(*options, minimal, *serve.split())
    assert_round_trip("localhost:19092", "localhost:19093", "localhost:19094")
    consume = "kafka-console-consumer --bootstrap-server kafka:9092 --topic orders --from-beginning"
    assert docker("run", "--network=tests", image, *consume.split(), "--max-messages=1") == "book"
