"""Finds the klamm binary."""

from __future__ import annotations

import os
import shutil
from pathlib import Path

from klamm._errors import BinaryNotFoundError

INSIDE = Path(__file__).parent / "_bin" / "klamm"


def find() -> str:
    """Returns the binary from `KLAMM`, this package or the PATH, in that order."""
    if given := os.environ.get("KLAMM"):
        if found := shutil.which(given):
            return found
        raise BinaryNotFoundError(
            f"KLAMM is set to {given!r}, which is not an executable file: "
            "set it to a klamm binary, or unset it"
        )
    if INSIDE.exists():
        return str(INSIDE)
    if found := shutil.which("klamm"):
        return found
    raise BinaryNotFoundError(
        "no klamm binary was found in this package or on the PATH: install a wheel of klamm "
        "that is built for this machine, or build one with `cargo build --release -p klamm-cli` in "
        "klamm's repository and set KLAMM to its path"
    )
