"""Runs a Docker engine that shares no network, socket or data with the machine's."""

import contextlib
import os
import subprocess
from collections.abc import Iterator
from pathlib import Path

from containers import TIMEOUT_S, wait_until

# This is in a private tmpfs, so the engine's data disappears with the process.
STATE = Path("/run/klamm-image")
HOST = f"unix://{STATE}/docker.sock"

DOCKERD = [
    "dockerd",
    f"--host={HOST}",
    f"--data-root={STATE}/data",
    f"--exec-root={STATE}/exec",
    f"--pidfile={STATE}/dockerd.pid",
    "--iptables=false",
    "--ip=127.0.0.1",
    "--dns=127.0.0.1",
]
# Even if the tests are killed, the engine ends, and with its PID namespace all containers.
SUPERVISOR = ["setpriv", "--pdeathsig=KILL", "unshare", "--pid", "--kill-child", "--mount-proc"]

CLIENT_SETTINGS = {
    "DOCKER_HOST": HOST,
    # Docker's clients and Testcontainers read the addresses of other engines from the home directory.
    "HOME": str(STATE),
    # If the tests run in a container, the modules would look for published ports at its gateway.
    "TESTCONTAINERS_HOST_OVERRIDE": "localhost",
    "TESTCONTAINERS_CONNECTION_MODE": "docker_host",
    # The reaper is an image that would have to be pulled.
    "TESTCONTAINERS_RYUK_DISABLED": "true",
}


def isolate() -> None:
    """Moves this process to a network with only a loopback interface, and hides other engines."""
    os.unshare(os.CLONE_NEWNET | os.CLONE_NEWNS)
    subprocess.run(["mount", "--no-mtab", "--make-rprivate", "/"], check=True)
    # dockerd would use a containerd whose socket is in /run, and keeps a key in /etc/docker.
    for directory in ["/run", "/etc/docker"]:
        subprocess.run(
            ["mount", "--no-mtab", "--mkdir", "--types=tmpfs", "tmpfs", directory], check=True
        )
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    STATE.mkdir()
    for name in list(os.environ):
        if name.startswith(("DOCKER_", "COMPOSE_", "TESTCONTAINERS_", "TC_")):
            del os.environ[name]
    os.environ.update(CLIENT_SETTINGS)


@contextlib.contextmanager
def running() -> Iterator[None]:
    """Starts the engine. From then on, this process and its children cannot download anything."""
    isolate()
    log = STATE / "dockerd.log"
    with log.open("wb") as file:
        engine = subprocess.Popen([*SUPERVISOR, *DOCKERD], stdout=file, stderr=file)

    def is_ready() -> bool:
        assert engine.poll() is None, f"dockerd failed to start:\n{log.read_text()}"
        return subprocess.run(["docker", "version"], capture_output=True).returncode == 0

    try:
        wait_until(is_ready, log.read_text)
        yield
    finally:
        engine.kill()
        engine.wait(TIMEOUT_S)
