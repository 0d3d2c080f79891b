"""Everything in this package that depends on the operating system."""

from __future__ import annotations

import os
import subprocess
import sys
from typing import IO

if sys.platform == "win32":
    EXECUTABLE = "klamm.exe"

    def spawn(command: list[str], stderr: IO[bytes]) -> subprocess.Popen[bytes]:
        """Starts klamm with a hidden console of its own, which Ctrl-C does not reach."""
        return subprocess.Popen(
            [*command, "--exit-with-stdin"],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=stderr,
            creationflags=subprocess.CREATE_NO_WINDOW,
        )

    def request_stop(process: subprocess.Popen[bytes]) -> None:
        """Requests a graceful shutdown. `terminate` would kill the process."""
        assert process.stdin is not None
        process.stdin.close()

    def read_at(file: IO[bytes], size: int, offset: int) -> bytes:
        """Reads from a temporary file without moving its offset."""
        with open(os.open(file.name, os.O_RDONLY | os.O_BINARY | os.O_TEMPORARY), "rb") as reader:
            reader.seek(offset)
            return reader.read(size)

else:
    EXECUTABLE = "klamm"

    def spawn(command: list[str], stderr: IO[bytes]) -> subprocess.Popen[bytes]:
        """Starts klamm outside the terminal's process group, which Ctrl-C signals."""
        return subprocess.Popen(
            command,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=stderr,
            start_new_session=True,
        )

    def request_stop(process: subprocess.Popen[bytes]) -> None:
        """Requests a graceful shutdown."""
        process.terminate()

    def read_at(file: IO[bytes], size: int, offset: int) -> bytes:
        """Reads from a temporary file without moving its offset."""
        return os.pread(file.fileno(), size, offset)
