"""Tests of the klamm process: timeouts, warnings and signals."""

import os
import signal
import socket
import subprocess
import sys

import pytest

import klamm as package
from klamm import Cluster


@pytest.mark.parametrize("call", [Cluster.snapshot, lambda cluster: cluster.run("advance 1s")])
def test_call_to_a_frozen_process_times_out(monkeypatch, call):
    cluster = Cluster(brokers=1).start()
    try:
        monkeypatch.setattr(cluster._api, "_timeout", 0.2)
        pid = cluster._process.ready["pid"]
        os.kill(pid, signal.SIGSTOP)
        # On a busy machine, the process can still respond before the signal stops it.
        os.waitpid(pid, os.WUNTRACED)
        with pytest.raises(package.ClusterDeadError, match=r"did not respond within 0\.2 s"):
            call(cluster)
    finally:
        cluster.abandon()


def test_step_may_take_longer_than_the_timeout(monkeypatch):
    monkeypatch.setenv("KLAMM_TIMEOUT_SECONDS", "1")
    with Cluster(brokers=1) as cluster, pytest.raises(package.ExpectationError):
        cluster.expect("broker 1 up=#false", within="1500ms")


def test_invalid_timeout_is_rejected(monkeypatch):
    monkeypatch.setenv("KLAMM_TIMEOUT_SECONDS", "1m")
    with pytest.raises(package.StartError, match="KLAMM_TIMEOUT_SECONDS is set to '1m'"):
        Cluster().start()


def test_startup_warning_is_shown_once(capsys):
    warns = pytest.warns(package.KlammWarning, match="num.io.threads")
    with warns, Cluster(brokers=1, config={"num.io.threads": 3}):
        pass
    assert capsys.readouterr().err == ""


def test_later_warning_is_printed(capsys):
    with Cluster(brokers=1) as cluster:
        host, port = cluster.bootstrap_servers.split(":")
        with socket.create_connection((host, int(port))) as connection:
            connection.sendall(b"\xff" * 8)
            cluster.wait_until(cluster._process.stderr)
    assert "invalid request" in capsys.readouterr().err


def test_ctrl_c_does_not_stop_the_cluster():
    program = """
import os, signal, klamm
# Like a debugger, handle the signal that the terminal sends to the process group.
signal.signal(signal.SIGINT, lambda *_: None)
with klamm.Cluster(brokers=1) as cluster:
    os.killpg(0, signal.SIGINT)
    cluster.expect("broker 1 up=#true")
    assert os.getpgid(cluster._process.ready["pid"]) != os.getpgid(0)
"""
    subprocess.run([sys.executable, "-c", program], start_new_session=True, check=True)
