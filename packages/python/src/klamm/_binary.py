"""Finds the klamm binary."""

from __future__ import annotations

import os
import platform
import shutil
from importlib import metadata
from pathlib import Path

from klamm._errors import BinaryNotFoundError
from klamm._platform import EXECUTABLE

PLATFORMS = "Linux (x86-64, arm64), macOS (x86-64, arm64) and Windows (x86-64)"
# The directory that this package is installed in.
SITE = Path(__file__).parent.parent


def find() -> str:
    """Returns the binary from `KLAMM`, this package or the PATH, in that order."""
    if given := os.environ.get("KLAMM"):
        if found := shutil.which(given):
            return found
        raise BinaryNotFoundError(
            f"KLAMM is set to {given!r}, which is not an executable file: "
            "set it to a klamm binary, or unset it"
        )
    if found := installed() or shutil.which("klamm"):
        return found
    raise BinaryNotFoundError(
        f"no klamm binary for {platform.system()} {platform.machine()} was found in this package "
        f"or on the PATH: install one of the wheels for {PLATFORMS}, or build a binary with "
        "`cargo build` in klamm's repository and set KLAMM to its target/debug/klamm"
    )


def installed() -> str | None:
    """Returns the `klamm` command that the wheel has installed, even if it is not on the PATH."""
    # With `pip install --target`, the recorded location is not the real one.
    candidates = [SITE / "bin" / EXECUTABLE]
    for wheel in metadata.distributions(name="klamm", path=[str(SITE)]):
        candidates += [SITE / file for file in wheel.files or () if file.name == EXECUTABLE]
    candidates.append(SITE / "klamm" / "_bin" / EXECUTABLE)
    return next((str(file.resolve()) for file in candidates if file.is_file()), None)
