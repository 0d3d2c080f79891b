"""Adds the klamm binary to the wheel.

The binary comes from the `KLAMM` environment variable or `src/klamm/_bin`, or is built with
cargo from the enclosing repository.
"""

from __future__ import annotations

import json
import os
import platform
import shutil
import subprocess
from pathlib import Path
from typing import Any

from hatchling.builders.hooks.plugin.interface import BuildHookInterface

INSIDE = "klamm/_bin/klamm"


class Binary(BuildHookInterface[Any]):
    """The hook that hatchling calls before it builds a wheel."""

    PLUGIN_NAME = "custom"

    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        """Adds the binary and sets the wheel's platform tag."""
        if version == "editable":
            return
        binary = find(Path(self.root))
        build_data["force_include"][str(binary)] = INSIDE
        build_data["pure_python"] = False
        build_data["tag"] = f"py3-none-{machine(binary)}"


def find(root: Path) -> Path:
    """Finds the binary, or builds it."""
    if given := os.environ.get("KLAMM"):
        if not os.access(given, os.X_OK):
            raise SystemExit(f"KLAMM is set to {given}, which is not an executable file")
        return Path(given).resolve()
    inside = root / "src" / INSIDE
    return inside if inside.exists() else build(root.parent.parent)


def build(repository: Path) -> Path:
    """Builds the binary with cargo."""
    if not (repository / "crates" / "klamm-cli").is_dir():
        raise SystemExit(
            "cannot build the klamm binary without its Rust sources: install a wheel, install "
            "from klamm's git repository, or set KLAMM to the path of a klamm binary"
        )
    if shutil.which("cargo") is None:
        raise SystemExit(
            "cannot build the klamm binary because cargo was not found: install Rust "
            "(https://rustup.rs), or set KLAMM to the path of a klamm binary"
        )
    command = ["cargo", "build", "--release", "--locked", "--package", "klamm-cli"]
    command.append("--message-format=json-render-diagnostics")
    built = subprocess.run(command, cwd=repository, stdout=subprocess.PIPE, text=True, check=False)
    if built.returncode != 0:
        raise SystemExit(f"`{' '.join(command)}` failed in {repository}")
    messages = map(json.loads, built.stdout.splitlines())
    return Path([path for message in messages if (path := message.get("executable"))][-1])


def machine(binary: Path) -> str:
    """Returns the platform tag for a wheel that contains the binary."""
    system, processor = platform.system(), platform.machine()
    if system != "Linux":
        return f"macosx_{platform.mac_ver()[0].split('.')[0]}_0_{processor}"
    # A static binary has no dynamic loader and runs on any distribution.
    with binary.open("rb") as file:
        is_static = b"/ld-" not in file.read(4096)
    if is_static:
        return f"manylinux_2_17_{processor}.musllinux_1_1_{processor}"
    return f"linux_{processor}"
