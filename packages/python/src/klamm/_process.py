"""The child process that runs the cluster."""

from __future__ import annotations

import contextlib
import json
import selectors
import subprocess
import tempfile
from typing import Any

from klamm import _report
from klamm._errors import StartError

# Startup takes milliseconds, but can be much slower on a loaded machine.
START_SECONDS = 60
END_SECONDS = 30
# The flag that makes klamm record the data for a failure report.
REPORT = "--report"


class Process:
    """A `klamm serve` or `klamm proxy` process. It exits at the latest when this process does."""

    @staticmethod
    def start(binary: str, arguments: list[str], writes: bool) -> Process:
        """Starts the process, with `--report` if reports are enabled."""
        if any(argument.startswith("--upstream=") for argument in arguments):
            return Process(binary, ["proxy", *arguments], writes)
        if _report.enabled():
            try:
                return Process(binary, ["serve", REPORT, *arguments], writes)
            except StartError as error:
                # Older klamm binaries do not support the flag.
                if f"'{REPORT}'" not in str(error):
                    raise
        return Process(binary, ["serve", *arguments], writes)

    def __init__(self, binary: str, arguments: list[str], writes: bool) -> None:
        self.reports = REPORT in arguments
        self._writes = writes
        self._binary = binary
        self._errors = tempfile.TemporaryFile()  # noqa: SIM115 - open until the process exits
        command = [binary, *arguments, "--json", "--http", "0", "--exit-with-parent"]
        try:
            self._process = subprocess.Popen(
                command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=self._errors
            )
        except OSError as error:
            raise StartError(f"{binary} cannot be started: {error}") from error
        try:
            self.ready = self._read()
        except BaseException:
            self.end()
            raise

    def _read(self) -> dict[str, Any]:
        """Reads the startup message, which contains the cluster's addresses."""
        assert self._process.stdout is not None
        with selectors.DefaultSelector() as selector:
            selector.register(self._process.stdout, selectors.EVENT_READ)
            readable = selector.select(START_SECONDS)
        if not readable:
            raise StartError(f"klamm did not start within {START_SECONDS} seconds\n{self.stderr()}")
        line = self._process.stdout.readline()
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

    def stderr(self) -> str:
        """Returns the tail of the process's stderr."""
        self._errors.seek(0)
        return self._errors.read()[-8_000:].decode(errors="replace").strip()

    def end(self) -> None:
        """Stops the process: gracefully if it writes files, otherwise with SIGKILL."""
        # In a graceful shutdown, a broker waits for the sessions of crashed brokers to expire.
        if self._writes:
            self._process.terminate()
        else:
            self._process.kill()
        try:
            self._process.wait(END_SECONDS)
        except subprocess.TimeoutExpired:
            self._process.kill()
            self._process.wait()
        if self._process.stdout is not None:
            self._process.stdout.close()

    def status(self) -> str:
        """Describes the process's status, for error messages."""
        # Its connections close shortly before it exits.
        with contextlib.suppress(subprocess.TimeoutExpired):
            self._process.wait(1)
        code = self._process.poll()
        state = "is still running" if code is None else f"exited with {code}"
        stderr = "" if self._errors.closed else self.stderr()
        return f"its process {state}" + (f" and printed:\n{stderr}" if stderr else "")
