"""Starts the image with the Kafka modules of Testcontainers.

Each program in `modules` takes the image, prints the bootstrap server, and removes the container when
its stdin closes. KLAMM_MODULES is the directory that they have been built in.
"""

import contextlib
import os
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest
from client import Client, assert_round_trip
from confluent_kafka import KafkaException
from confluent_kafka.admin import AdminClient
from containers import TIMEOUT_S, Container, docker

# Some modules read the tag as a version of Confluent's image, and need this one for KRaft.
KRAFT_IMAGE = "klamm-kafka:8.0.0"


@pytest.fixture
def modules() -> Path:
    return Path(os.environ["KLAMM_MODULES"])


@pytest.fixture(params=["zookeeper", "kraft"])
def image_and_mode(request: pytest.FixtureRequest, image: str) -> tuple[str, str]:
    docker("tag", image, KRAFT_IMAGE)
    return KRAFT_IMAGE if request.param == "kraft" else image, request.param


@contextlib.contextmanager
def started(*command: str | Path) -> Iterator[str]:
    """Runs one of the programs, and returns its line of output."""
    with subprocess.Popen(
        command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True
    ) as program:
        try:
            line = program.stdout.readline().strip()
            assert line, "the module failed to start the container"
            yield line
            program.stdin.close()
            assert program.wait(TIMEOUT_S) == 0
        finally:
            program.kill()
    assert docker("ps", "--all", "--quiet") == ""


def java(modules: Path) -> list[str]:
    classpath = f"{modules}/java/classes:{modules}/java/dependency/*"
    return ["java", f"-Duser.home={Path.home()}", "--class-path", classpath, "Main"]


def only_container() -> Container:
    [name] = docker("ps", "--quiet").split()
    return Container(name)


@pytest.mark.parametrize("vendor", ["apache", "confluent"])
def test_java(modules: Path, image: str, vendor: str) -> None:
    with started(*java(modules), image, vendor) as server:
        assert_round_trip(server)
        network = f"--network={only_container().inspect('.HostConfig.NetworkMode')}"
        cluster_id = docker(
            "run", "--rm", network, image, "kafka-cluster", "cluster-id", "-b", "kafka:19092"
        )
        assert cluster_id == "Cluster ID: 4L6g3nShT-eMCtK--X86sw"


def test_java_deprecated_class(modules: Path, image_and_mode: tuple[str, str]) -> None:
    with started(*java(modules), *image_and_mode) as server:
        assert_round_trip(server.removeprefix("PLAINTEXT://"))


def test_python(image_and_mode: tuple[str, str]) -> None:
    program = Path(__file__).with_name("modules") / "python/main.py"
    with started(sys.executable, program, *image_and_mode) as server:
        assert_round_trip(server)


def test_go(modules: Path, image: str) -> None:
    with started(modules / "go/main", image) as server:
        assert_round_trip(server)


def test_node_with_sasl(modules: Path, image_and_mode: tuple[str, str], tmp_path: Path) -> None:
    key, certificate, keystore = (tmp_path / name for name in ["key", "certificate", "keystore"])
    request = ["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=localhost"]
    subprocess.run([*request, "-keyout", key, "-out", certificate], check=True)
    export = ["openssl", "pkcs12", "-export", "-passout", "pass:changeit"]
    subprocess.run([*export, "-inkey", key, "-in", certificate, "-out", keystore], check=True)
    security = {
        "security.protocol": "SASL_SSL",
        "ssl.ca.location": str(certificate),
        "sasl.mechanism": "SCRAM-SHA-512",
        "sasl.username": "app",
        "sasl.password": "secret",
    }
    with started("node", modules / "node/main.js", *image_and_mode, keystore) as servers:
        plaintext, secure = servers.split()
        assert_round_trip(secure, security=security)
        assert Client(plaintext).consume(1) == ["book"]
        invalid = {**security, "bootstrap.servers": secure, "sasl.password": "other"}
        with pytest.raises(KafkaException):
            AdminClient(invalid).list_topics(timeout=2)
