"""Controls containers with the `docker` command."""

import io
import re
import subprocess
import tarfile
import time
from collections.abc import Callable

TIMEOUT_S = 120.0


def docker(*arguments: object, stdin: bytes = b"") -> str:
    """Runs a command that must succeed, and returns its output."""
    command = ["docker", *map(str, arguments)]
    result = subprocess.run(command, input=stdin, capture_output=True, timeout=TIMEOUT_S)
    assert result.returncode == 0, f"{command}: {result.stderr.decode()}"
    return result.stdout.decode().strip()


def wait_until(condition: Callable[[], object], describe: Callable[[], str]) -> None:
    deadline = time.monotonic() + TIMEOUT_S
    while not condition():
        assert time.monotonic() < deadline, describe()
        time.sleep(0.1)


class Container:
    """An existing container."""

    def __init__(self, name: str) -> None:
        self.name = name

    @classmethod
    def run(cls, *arguments: object) -> Container:
        return cls(docker("run", "--detach", "--pull=never", *arguments))

    def inspect(self, field: str) -> str:
        return docker("inspect", "--format", f"{{{{{field}}}}}", self.name)

    def copy(self, path: str, contents: str) -> None:
        """Writes an executable file that belongs to root, as Testcontainers does."""
        archive, entry = io.BytesIO(), tarfile.TarInfo(path.lstrip("/"))
        entry.size, entry.mode = len(contents), 0o755
        with tarfile.open(fileobj=archive, mode="w") as tar:
            tar.addfile(entry, io.BytesIO(contents.encode("ascii")))
        docker("cp", "-", f"{self.name}:/", stdin=archive.getvalue())

    def exec(self, *command: str) -> subprocess.CompletedProcess[str]:
        full = ["docker", "exec", self.name, *command]
        return subprocess.run(full, input="", capture_output=True, text=True, timeout=TIMEOUT_S)

    def logs(self) -> str:
        command = ["docker", "logs", self.name]
        return subprocess.check_output(command, stderr=subprocess.STDOUT, text=True)

    def wait_for_log(self, pattern: str) -> None:
        def is_logged() -> bool:
            is_running = self.inspect(".State.Running") == "true"
            is_found = re.search(pattern, self.logs()) is not None
            assert is_found or is_running, self.logs()
            return is_found

        wait_until(is_logged, self.logs)

    def wait_for_exit(self) -> int:
        return int(docker("wait", self.name))

    def stop(self) -> int:
        docker("stop", self.name)
        return self.wait_for_exit()
