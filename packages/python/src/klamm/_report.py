"""Writes the HTML report of a failed test."""

from __future__ import annotations

import hashlib
import itertools
import os
import re
import sys
import traceback
from pathlib import Path
from typing import TYPE_CHECKING

from klamm import _source
from klamm._errors import KlammError, RefusedError

if TYPE_CHECKING:
    from klamm._api import Api
    from klamm._cluster import Cluster

__tracebackhide__ = True
#: The maximum length of a file name without its extension, in bytes. File systems allow 255.
MAX_NAME_BYTES = 200
#: The maximum length of the failure message, because some contain whole data sets.
MAX_FAILURE_CHARS = 20_000

#: The running clusters, each with the name of the pytest fixture that started it, if any.
active_clusters: dict[Cluster, str] = {}
#: The reports written during the current test.
written: list[Path] = []
#: The report files that this process has reserved, without their extensions.
_reserved: set[Path] = set()
#: A directory in which the workers of one pytest-xdist run reserve their report files.
shared_reservations: Path | None = None


def enabled() -> bool:
    """Returns whether reports are enabled: by `KLAMM_REPORT`, or by `CI` if that is unset."""
    message = os.environ.get("KLAMM_REPORT") or os.environ.get("CI") or "0"
    return message not in ("0", "false")


def recorded() -> bool:
    """Returns whether clusters keep a recording, which findings and reports need."""
    return os.environ.get("KLAMM_REPORT") not in ("0", "false")


def save(api: Api, test: str, message: str | None, failure: BaseException | None) -> str:
    """Writes a report and returns the message to print, which includes any error."""
    try:
        # Replace unpaired surrogates, which JSON cannot carry.
        plain = message and message[:MAX_FAILURE_CHARS].encode(errors="replace").decode()
        about = {"name": test, "message": plain, "command": _rerun_command()}
        source = None if failure is None else _source.of_failure(failure)
        try:
            file = _write(test, ".html", api.read("POST", "report", body=about, source=source))
            return f"klamm: the cluster report was written to {file}"
        except RefusedError as error:
            if error.error != "PAGE_MISSING":
                raise
        file = _write(test, ".klamm", api.read("GET", "report", "recording"))
        return f"klamm: to view the cluster's history, run: klamm view {file}"
    except (KlammError, OSError) as error:
        return f"klamm: failed to write the cluster report: {error}"


def _rerun_command() -> list[str]:
    """Returns the command that runs the current pytest test again, or else this program."""
    if os.environ.get("PYTEST_CURRENT_TEST"):
        words = ["pytest", running()]
    else:
        words = ["python", *sys.orig_argv[1:]]
    return [word.encode(errors="replace").decode() for word in words]


def _write(test: str, extension: str, content: bytes) -> Path:
    folder = Path(os.environ.get("KLAMM_REPORT_DIR") or "klamm-report").absolute()
    if not folder.exists():
        folder.mkdir(parents=True, exist_ok=True)
        (folder / ".gitignore").write_text("*\n")
    # Keep the end of the name, which identifies the test.
    words = "-".join(re.findall(r"\w+", test)) or "cluster"
    name = words.encode()[-MAX_NAME_BYTES:].decode(errors="ignore")
    # A test can have several clusters, and different tests can have the same file name.
    names = (name if count == 1 else f"{name}-{count}" for count in itertools.count(1))
    name = next(name for name in names if _reserve(folder / name))
    file = folder / f"{name}{extension}"
    # Write and rename, so that the file appears atomically.
    part = folder / f"{file.name}.{os.getpid()}.part"
    try:
        part.write_bytes(content)
        part.replace(file)
    finally:
        part.unlink(missing_ok=True)
    written.append(file)
    return file


def _reserve(file: Path) -> bool:
    """Reserves a report file. Returns `False` if this test run has already used it."""
    if file in _reserved:
        return False
    _reserved.add(file)
    if shared_reservations is not None:
        shared_reservations.mkdir(parents=True, exist_ok=True)
        marker = shared_reservations / hashlib.sha256(os.fsencode(file)).hexdigest()
        try:
            marker.touch(exist_ok=False)
        except FileExistsError:
            return False
    return True


def text(failure: BaseException) -> str:
    """Formats an exception without its traceback."""
    return "".join(traceback.format_exception_only(failure)).strip()


def running() -> str:
    """Returns the name of the current pytest test, or of the function that called klamm."""
    if test := os.environ.get("PYTEST_CURRENT_TEST"):
        return test.rpartition(" (")[0]
    frame = sys._getframe()
    while frame.f_back and frame.f_globals["__name__"].partition(".")[0] in ("klamm", "contextlib"):
        frame = frame.f_back
    return f"{frame.f_globals['__name__']}.{frame.f_code.co_name}"
