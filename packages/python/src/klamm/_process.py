"""The child process that runs the cluster."""

from __future__ import annotations

import json
import os
import subprocess
import tempfile
import threading
import time
from typing import Any

from klamm import _platform, _report
from klamm._errors import StartError

# Startup takes milliseconds, but can be much slower on a loaded machine.
START_SECONDS = 60
END_SECONDS = 30
# The amount of stderr output that is shown.
MAX_STDERR_BYTES = 8_000
# The flag that makes klamm record the data for findings and the failure report.
REPORT = "--report"


class Process:
    """A `klamm serve` or `klamm proxy` process. It exits at the latest when this process does."""

    @staticmethod
    def start(binary: str, arguments: list[str], writes: bool) -> Process:
        """Starts the process, with `--report` unless reports are explicitly disabled."""
        if any(argument.startswith("--upstream=") for argument in arguments):
            return Process(binary, ["proxy", *arguments], writes)
        report = [REPORT] if _report.recorded() else []
        return Process(binary, ["serve", *report, *arguments], writes)

    def __init__(self, binary: str, arguments: list[str], writes: bool) -> None:
        self.reports = REPORT in arguments and _report.enabled()
        self._writes = writes
        self._binary = binary
        self._shown_bytes = 0
        self._errors = tempfile.TemporaryFile()  # noqa: SIM115 - open until the process exits
        command = [binary, *arguments, "--json", "--http", "0", "--exit-with-parent"]
        try:
            self._process = _platform.spawn(command, self._errors)
        except OSError as error:
            self._errors.close()
            raise StartError(f"{binary} cannot be started: {error}") from error
        try:
            self.ready = self._read()
        except BaseException:
            self.end()
            raise
        self.warnings: list[str] = self.ready.get("warnings", [])

    def _read(self) -> dict[str, Any]:
        """Reads the startup message, which contains the cluster's addresses."""
        stdout = self._process.stdout
        assert stdout is not None
        # Windows cannot poll a pipe. The thread ends at the latest when the process does.
        lines: list[bytes] = []
        reader = threading.Thread(target=lambda: lines.append(stdout.readline()), daemon=True)
        reader.start()
        reader.join(START_SECONDS)
        if not lines:
            raise StartError(f"klamm did not start within {START_SECONDS} seconds\n{self.stderr()}")
        line = lines[0]
        if not line:
            self._process.wait()
            raise StartError(self.stderr() or f"klamm exited with {self._process.returncode}")
        try:
            ready: dict[str, Any] = json.loads(line)
        except ValueError as error:
            raise StartError(
                f"{self._binary} is not a klamm binary: it printed {line!r}"
            ) from error
        return ready

    def stderr(self, start: int = 0, end: int | None = None) -> str:
        """Returns the tail of the process's stderr, or of a range of it."""
        end = self._stderr_size() if end is None else end
        start = max(start, end - MAX_STDERR_BYTES)
        # Do not seek, because the process writes at the same file offset.
        return _platform.read_at(self._errors, end - start, start).decode(errors="replace").strip()

    def _stderr_size(self) -> int:
        return os.fstat(self._errors.fileno()).st_size

    def take_log(self) -> str:
        """Returns what the process has logged since the last call, except startup warnings."""
        start, self._shown_bytes = self._shown_bytes, self._stderr_size()
        shown = tuple(line for warning in self.warnings for line in warning.splitlines() if line)
        lines = self.stderr(start, self._shown_bytes).splitlines()
        lines = [line.removeprefix("klamm: ") for line in lines if not line.endswith(shown)]
        return "\n".join(f"klamm: {line}" for line in lines)

    def end(self) -> None:
        """Stops the process: gracefully if it writes files, otherwise with SIGKILL."""
        # In a graceful shutdown, a broker waits for the sessions of crashed brokers to expire.
        if self._writes:
            _platform.request_stop(self._process)
        else:
            self._process.kill()
        try:
            self._process.wait(END_SECONDS)
        except subprocess.TimeoutExpired:
            self._process.kill()
            self._process.wait()
        for file in (self._process.stdin, self._process.stdout, self._errors):
            if file is not None:
                file.close()

    def status(self) -> str:
        """Describes the process's status, for error messages."""
        # Its connections close shortly before it exits.
        for _ in range(100):
            if self._process.poll() is None:
                time.sleep(0.01)
        code = self._process.poll()
        state = "is still running" if code is None else f"exited with {code}"
        stderr = "" if self._errors.closed else self.stderr()
        return f"its process {state}" + (f" and printed:\n{stderr}" if stderr else "")
