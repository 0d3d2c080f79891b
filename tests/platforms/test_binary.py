"""Tests the behavior of a release binary that depends on the operating system.

`KLAMM` is the binary. `KLAMM_EMULATOR` is the program that runs it, such as `wine`, if any.
"""

from __future__ import annotations

import json
import os
import re
import socket
import subprocess
import sys
import tarfile
import time
import urllib.request
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest
from confluent_kafka import Consumer, Producer, TopicPartition
from confluent_kafka.admin import AdminClient

BINARY = str(Path(os.environ["KLAMM"]).resolve())
KLAMM = [*os.environ.get("KLAMM_EMULATOR", "").split(), BINARY]
IS_WINDOWS = BINARY.endswith(".exe")
# These are the magic number and the machine in the header of an ELF file for x86-64.
HAS_VIRTUAL_TIME = re.match(rb"\x7fELF.{14}\x3e\x00", Path(BINARY).read_bytes(), re.DOTALL) is not None
SCENARIOS = Path(__file__).parents[2] / "scenarios"
# Emulation is slow.
TIMEOUT = 120


class Cluster:
    """A running `klamm serve` process."""

    def __init__(self, process: subprocess.Popen[bytes]) -> None:
        assert process.stdout is not None
        self.process = process
        self.ready: dict[str, Any] = json.loads(process.stdout.readline())
        self.config = {"bootstrap.servers": self.ready["bootstrap"]}

    def request(self, path: str, body: str | None = None) -> bytes:
        data = None if body is None else body.encode()
        with urllib.request.urlopen(f"{self.ready['http']}/v1/{path}", data, TIMEOUT) as response:
            return bytes(response.read())

    def run(self, steps: str) -> None:
        outcome = json.loads(self.request("steps", steps))
        assert outcome["passed"], outcome

    def produce(self, topic: str, values: list[bytes], config: dict[str, str] | None = None) -> None:
        producer = Producer({**self.config, "enable.idempotence": True, **(config or {})})
        errors: list[object] = []
        for value in values:
            producer.produce(topic, value, on_delivery=lambda error, _: errors.append(error))
        assert producer.flush(TIMEOUT) == 0
        assert errors == [None] * len(values)

    def consume(self, topic: str) -> list[bytes | None]:
        consumer = Consumer({**self.config, "group.id": "check", "enable.partition.eof": True})
        consumer.assign([TopicPartition(topic, 0, 0)])
        values = []
        while (message := consumer.poll(TIMEOUT)) is not None and message.error() is None:
            values.append(message.value())
        consumer.close()
        return values

    def stop(self) -> None:
        assert self.process.stdin is not None
        self.process.stdin.close()
        assert self.process.wait(TIMEOUT) == 0


@contextmanager
def serve(*options: str) -> Iterator[Cluster]:
    command = [*KLAMM, "serve", "--json", "--port=0", "--http=0", "--exit-with-stdin", *options]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        try:
            yield Cluster(process)
        finally:
            process.kill()


def klamm(*arguments: str, timeout: int = TIMEOUT) -> subprocess.CompletedProcess[str]:
    return subprocess.run(
        [*KLAMM, *arguments], stdout=subprocess.PIPE, encoding="utf-8", timeout=timeout, check=False
    )


def build_client(name: str) -> str:
    """Builds a client. Wine can only wait for a Windows program, and Go builds one on any host."""
    program = Path("client.exe" if IS_WINDOWS else "client").absolute()
    build = ["go", "build", "-o", str(program), f"./{name}"]
    target = {"GOOS": "windows"} if IS_WINDOWS else {}
    subprocess.run(build, cwd=SCENARIOS.parent / "tests/clients/go", env=os.environ | target, check=True)
    return f"./{program.name}"


def wait_until(condition: Callable[[], object]) -> None:
    deadline = time.monotonic() + TIMEOUT
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(0.05)


def is_refused(address: str) -> bool:
    host, port = address.rsplit(":", 1)
    try:
        socket.create_connection((host, int(port)), TIMEOUT).close()
    except ConnectionRefusedError:
        return True
    return False


@pytest.fixture(autouse=True)
def _work_in_temporary_directory(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("KLAMM_REPORT", "0")


def test_every_scenario_passes() -> None:
    result = klamm("scenario", "run", str(SCENARIOS), timeout=30 * TIMEOUT)
    assert result.returncode == 0, result.stdout
    assert result.stdout.count("PASSED") >= len(list(SCENARIOS.rglob("*.kdl"))) > 0


def test_client_continues_after_failover() -> None:
    with serve("--topic=orders:1:3") as cluster:
        producer = Producer({**cluster.config, "enable.idempotence": True, "compression.type": "zstd"})
        cluster.run("fault Produce nth=1 do=drop-response")
        producer.produce("orders", b"before" * 100)
        partition = "topics/orders/partitions/0"
        wait_until(lambda: json.loads(cluster.request(partition))["high_watermark"] == 1)
        cluster.run("fail-over orders-0")
        producer.produce("orders", b"after")
        assert producer.flush(TIMEOUT) == 0
        assert cluster.consume("orders") == [b"before" * 100, b"after"]


def test_crashed_broker_rejects_connections_and_gets_its_port_back() -> None:
    with serve("--brokers=1", "--topic=orders:1:1") as cluster:
        cluster.produce("orders", [b"a"])
        cluster.run("crash 1")
        wait_until(lambda: is_refused(cluster.ready["bootstrap"]))
        cluster.run("advance 30s\nstart 1\nadvance 30s")
        assert cluster.consume("orders") == [b"a"]


def test_data_directory_survives_graceful_stop_and_kill() -> None:
    options = ["--data-dir=data", "--topic=orders:1:3", "--config=log.segment.bytes=1048576"]
    values = [bytes([n]) * 300_000 for n in range(10)]
    with serve(*options) as cluster:
        cluster.produce("orders", values)
        cluster.stop()
    assert Path("data/node-1/logs/.kafka_cleanshutdown").exists()
    assert len(list(Path("data/node-1/logs/orders-0").glob("*.log"))) > 1
    with serve(*options) as cluster:
        cluster.produce("orders", [b"last"])
    with serve(*options) as cluster:
        assert cluster.consume("orders") == [*values, b"last"]


def test_directory_with_open_files_is_renamed_when_its_topic_is_deleted() -> None:
    options = ["--config=log.segment.bytes=1048576", "--config=log.flush.interval.messages=1"]
    with serve("--brokers=1", "--data-dir=data", "--topic=old:1:1", "--topic=kept:1:1", *options) as cluster:
        cluster.produce("old", [bytes(300_000)] * 10)
        assert len(cluster.consume("old")) == 10
        admin = AdminClient(dict(cluster.config))
        admin.delete_topics(["old"])["old"].result(TIMEOUT)
        logs = Path("data/node-1/logs")
        wait_until(lambda: not (logs / "old-0").exists())
        cluster.run("advance 5m")
        wait_until(lambda: not list(logs.glob("old-0*")))
        # A failed rename would have taken the log directory offline.
        cluster.produce("kept", [b"a"])


def test_import_keeps_an_incident_of_apache_kafka() -> None:
    archive = SCENARIOS.parent / "crates/klamm-cli/tests/fixtures/kafka-4.4-incidents.tar.gz"
    with tarfile.open(archive) as files:
        files.extractall("kafka", filter="data")
    originals = {file: file.read_bytes() for file in Path("kafka").rglob("*") if file.is_file()}
    with serve("--import=kafka", "--import-frozen", "--data-dir=data") as cluster:
        cluster.run("advance 1h")
        pay = json.loads(cluster.request("topics/pay/partitions/0"))
        assert (pay["logs"][0]["last_stable_offset"], pay["high_watermark"]) == (1, 3)
        assert json.loads(cluster.request("topics/off/partitions/0"))["leader"] is None
        cluster.stop()
    assert originals == {file: file.read_bytes() for file in Path("kafka").rglob("*") if file.is_file()}


def test_generated_configuration_connects_by_host_name_with_tls() -> None:
    with serve(
        "--brokers=1", "--advertise=localhost", "--secure=sasl_ssl", "--user=a:b", "--topic=t:1:1"
    ) as it:
        properties = it.ready["client_files"]["a"] + ".properties"
        result = klamm("topics", "--bootstrap-server", it.ready["bootstrap"], "--command-config", properties)
        assert result.returncode == 0
        assert "t" in result.stdout.split()
        it.stop()


def test_html_file_has_the_engine() -> None:
    Path("example.kdl").write_text('scenario "A-1" title="an example"\ntopic orders replicas="1,2,3"\n')
    assert klamm("view", "example.kdl", "--output=page.html").returncode == 0
    assert b'<script type="text/plain" id="engine">' in Path("page.html").read_bytes()


def test_downloaded_recording_replays() -> None:
    with serve("--topic=orders:1:3") as cluster:
        cluster.request("recording", "")
        cluster.produce("orders", [b"a"])
        cluster.request("recording/end", "")
        Path("run.klamm").write_bytes(cluster.request("recording"))
    assert klamm("replay", "run.klamm").returncode == 0


def test_exploration_finds_the_duplicate_of_a_real_client() -> None:
    program = build_client("franz-explored")
    faults = "--faults=lose-response,retriable-error"
    result = klamm("explore", "--topic=orders:1:3", faults, "--", program)
    assert result.returncode == 1, result.stdout
    assert "FAILED under 1 of 2 faults" in result.stdout
    assert "the order was written twice" in result.stdout


@pytest.mark.parametrize(("bug", "code", "verdict"), [("none", 0, "PASSED"), ("acks-1", 1, "FAILED")])
def test_scenario_tests_a_real_service(bug: str, code: int, verdict: str) -> None:
    service = [build_client("franz-billing"), "source", "orders", bug]
    command = [*KLAMM, "run", "--scenario=APP-07", "--rename-topic=orders", "--", *service]
    result = subprocess.run(command, capture_output=True, encoding="utf-8", timeout=3 * TIMEOUT, check=False)
    assert result.returncode == code, result.stderr
    assert verdict in result.stdout + result.stderr


def test_run_returns_exit_code_and_ends_leftover_processes() -> None:
    # The script leaves a second cluster behind, and fails once that has written its address.
    if IS_WINDOWS:
        script = "./check"
        Path("check.cmd").write_text(
            '@echo off\nstart /b "" %1 serve --json --port=0 --brokers=1 > ready\n'
            ":wait\nfor %%f in (ready) do if %%~zf == 0 goto wait\nexit /b 7\n"
        )
        command = [script, BINARY.replace("/", "\\")]
    else:
        script = (
            '"$@" serve --json --port=0 --brokers=1 > ready & until [ -s ready ]; do sleep 0.1; done; exit 7'
        )
        command = ["sh", "-c", script, "sh", *KLAMM]
    assert klamm("run", "--brokers=1", "--", *command).returncode == 7
    assert is_refused(json.loads(Path("ready").read_text())["bootstrap"])


@pytest.mark.skipif(not HAS_VIRTUAL_TIME, reason="virtual time requires Linux on x86-64")
def test_hour_passes_for_the_command_and_the_cluster_in_virtual_time() -> None:
    script = (
        "import os, time, urllib.request; time.sleep(3600);"
        "print(urllib.request.urlopen(os.environ['KLAMM_HTTP_URL'] + '/v1/clock').read().decode())"
    )
    result = klamm("run", "--virtual-time", "--http=0", "--", sys.executable, "-c", script)
    assert result.returncode == 0
    assert json.loads(result.stdout)["elapsed_ms"] >= 3_600_000


@pytest.mark.skipif(HAS_VIRTUAL_TIME, reason="this platform has virtual time")
def test_virtual_time_falls_back_to_real_time() -> None:
    command = [*KLAMM, "run", "--virtual-time", "--brokers=1", "--", BINARY, "--version"]
    result = subprocess.run(command, capture_output=True, encoding="utf-8", timeout=TIMEOUT, check=True)
    assert result.stdout.startswith("klamm ")
    assert result.stderr.count("running in real time, because virtual time is unavailable") == 1


def test_cluster_stops_when_its_parent_is_killed() -> None:
    if IS_WINDOWS:
        shell = [*KLAMM[:-1], "cmd", "/c", BINARY.replace("/", "\\")]
    else:
        shell = ["sh", "-c", '"$@"; exit', "sh", *KLAMM]
    options = ["--json", "--port=0", "--brokers=1", "--exit-with-parent", "--data-dir=data"]
    marker = Path("data/node-1/logs/.kafka_cleanshutdown")
    with subprocess.Popen([*shell, "serve", *options], stdout=subprocess.PIPE) as parent:
        address = Cluster(parent).ready["bootstrap"]
        is_running = not is_refused(address) and not marker.exists()
        parent.kill()
        wait_until(marker.exists)
    assert is_running
