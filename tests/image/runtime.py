"""Runs containers with runc, and provides the parts of Docker that Testcontainers modules use."""

import contextlib
import ctypes
import json
import re
import shutil
import socket
import subprocess
import threading
import time
from collections.abc import Callable, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

TIMEOUT_S = 60.0
HOSTNAME = "kafka"
# The container's address. Like one on a Docker network, it does not reach a listener on localhost.
ADDRESS = "127.0.0.2"
CLONE_NEWNET = 0x40000000


def unpack(archive: Path, directory: Path) -> Path:
    """Verifies an archive with skopeo, and returns the runtime bundle that umoci unpacks."""
    layout, bundle = f"{directory}/layout:image", directory / "bundle"
    subprocess.run(["skopeo", "copy", "-q", f"oci-archive:{archive}", f"oci:{layout}"], check=True)
    subprocess.run(["umoci", "unpack", "--image", layout, bundle], check=True)
    return bundle


class Container:
    """A container with its own network namespace, unless it joins that of `network`."""

    def __init__(self, bundle: Path, directory: Path) -> None:
        subprocess.run(["cp", "-a", bundle, directory], check=True)
        self.directory = directory
        self._runc = ["runc", "--root", str(directory / "state")]
        self._name = f"klamm-{time.monotonic_ns()}"
        self._process: subprocess.Popen[bytes] | None = None
        self._published: list[socket.socket] = []
        self.copy("/etc/hosts", f"127.0.0.1 localhost\n::1 localhost\n{ADDRESS} {HOSTNAME}\n")

    def copy(self, path: str, contents: str | bytes, mode: int = 0o644) -> None:
        """Writes a file that belongs to root, as `docker cp` does."""
        file = self.directory / "rootfs" / path.lstrip("/")
        file.parent.mkdir(parents=True, exist_ok=True)
        partial = file.with_name(".partial")
        partial.write_bytes(contents.encode() if isinstance(contents, str) else contents)
        partial.chmod(mode)
        partial.rename(file)

    def start(
        self,
        environment: Mapping[str, str],
        command: Sequence[str] | None = None,
        network: Container | None = None,
    ) -> None:
        config = json.loads((self.directory / "config.json").read_text())
        process = config["process"]
        process["terminal"] = False
        process["args"] = command or process["args"]
        process["env"] += [f"{k}={v}" for k, v in {"HOSTNAME": HOSTNAME, **environment}.items()]
        config["hostname"] = HOSTNAME
        for namespace in config["linux"]["namespaces"]:
            if network and namespace["type"] == "network":
                namespace["path"] = network._network()
        (self.directory / "config.json").write_text(json.dumps(config))
        self.restart()

    def restart(self) -> None:
        """Starts a stopped container again, with the files that it has written."""
        pid_file = self.directory / "pid"
        pid_file.unlink(missing_ok=True)
        run = [*self._runc, "run", "--pid-file", str(pid_file), self._name]
        with (self.directory / "log").open("wb") as log:
            self._process = subprocess.Popen(
                run, cwd=self.directory, stdin=subprocess.DEVNULL, stdout=log, stderr=log
            )
        self.wait_until(lambda: pid_file.exists() or self.has_exited())

    def logs(self) -> str:
        return (self.directory / "log").read_text()

    def has_exited(self) -> bool:
        return self._process is None or self._process.poll() is not None

    def wait_until(self, condition: Callable[[], object]) -> None:
        deadline = time.monotonic() + TIMEOUT_S
        while not condition():
            has_failed = self.has_exited() or time.monotonic() > deadline
            assert not has_failed or condition(), self.logs()
            time.sleep(0.02)

    def wait_for_log(self, pattern: str) -> None:
        self.wait_until(lambda: re.search(pattern, self.logs()))

    def wait_for_exit(self) -> int:
        assert self._process
        return self._process.wait(TIMEOUT_S)

    def exec(self, *command: str) -> subprocess.CompletedProcess[str]:
        full = [*self._runc, "exec", self._name, *command]
        return subprocess.run(full, input="", capture_output=True, text=True, timeout=TIMEOUT_S)

    def stop(self, signal: str = "TERM") -> int:
        subprocess.run([*self._runc, "kill", self._name, signal], check=False)
        return self.wait_for_exit()

    def remove(self) -> None:
        for listener in self._published:
            listener.shutdown(socket.SHUT_RDWR)
            listener.close()
        if not self.has_exited():
            self.stop("KILL")
        shutil.rmtree(self.directory)

    def publish(self, port: int) -> int:
        """Forwards a free loopback port of the host to a port of the container, and returns it."""
        listener = socket.create_server(("127.0.0.1", 0))
        self._published.append(listener)

        def accept() -> None:
            with contextlib.suppress(OSError):
                while True:
                    self._forward(listener.accept()[0], port)

        threading.Thread(target=accept, daemon=True).start()
        return int(listener.getsockname()[1])

    def _network(self) -> str:
        return f"/proc/{(self.directory / 'pid').read_text()}/ns/net"

    def _forward(self, client: socket.socket, port: int) -> None:
        def connect() -> socket.socket:
            with open(self._network()) as namespace:
                if ctypes.CDLL(None).setns(namespace.fileno(), CLONE_NEWNET) != 0:
                    raise OSError("cannot enter the container's network namespace")
            return socket.create_connection((ADDRESS, port))

        try:
            # The thread stays in the namespace, so it must not be used again.
            with ThreadPoolExecutor(1) as thread:
                server = thread.submit(connect).result()
        except OSError:
            client.close()
            return
        for pair in [(client, server), (server, client)]:
            threading.Thread(target=_copy, args=pair, daemon=True).start()


def _copy(source: socket.socket, destination: socket.socket) -> None:
    with contextlib.suppress(OSError):
        while data := source.recv(1 << 16):
            destination.sendall(data)
    with contextlib.suppress(OSError):
        destination.shutdown(socket.SHUT_RDWR)
    source.close()
