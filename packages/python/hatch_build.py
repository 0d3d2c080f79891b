"""Adds the klamm binary to a wheel, and its Rust sources to a source distribution.

The binary comes from the `KLAMM` environment variable or `src/klamm/_bin`. In a checkout, it can
also come from the PATH, the checkout's build or a virtual environment. Otherwise it is built with
cargo.
"""

from __future__ import annotations

import json
import os
import platform
import shutil
import struct
import subprocess
import sys
import sysconfig
from pathlib import Path
from typing import Any

from hatchling.builders.hooks.plugin.interface import BuildHookInterface

# The directory of a source distribution that contains the Cargo workspace.
WORKSPACE = "workspace"
# The parts of the repository that the workspace needs. Crates embed docs and scenarios.
SOURCES = ["Cargo.*", "*.md", "LICENSE-*", "crates", "scenarios", "tests", "xtask", ":!packages"]
# The WebAssembly engine, which exists during a release.
ENGINE = "crates/diagnosis/klamm-diagnosis/engine.html.gz"
PLATFORMS = "Linux (x86-64, arm64), macOS (x86-64, arm64) and Windows (x86-64)"

ELF_MACHINES = {0x3E: "x86_64", 0xB7: "aarch64"}
MACH_O_MACHINES = {0x0100_0007: "x86_64", 0x0100_000C: "arm64"}
PE_MACHINES = {0x8664: "amd64", 0xAA64: "arm64"}
LC_VERSION_MIN_MACOSX, LC_BUILD_VERSION = 0x24, 0x32


class Binary(BuildHookInterface[Any]):
    """The hook that hatchling calls before it builds a distribution."""

    PLUGIN_NAME = "custom"

    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        """Adds the files, and sets a wheel's platform tag."""
        root = Path(self.root)
        if self.target_name == "sdist":
            build_data["force_include"].update(sources(root.parent.parent))
        elif version != "editable":
            binary = find(root, self.metadata.version)
            tag = platform_tag(binary)
            name = "klamm.exe" if tag.startswith("win") else "klamm"
            build_data["shared_scripts"][str(binary)] = name
            build_data["pure_python"] = False
            build_data["tag"] = f"py3-none-{tag}"


def sources(repository: Path) -> dict[str, str]:
    """Maps the files of the Cargo workspace to their paths in a source distribution."""
    if not (repository / ".git").exists():
        raise SystemExit("a source distribution can be built only in a git checkout of klamm")
    listed = subprocess.check_output(["git", "ls-files", "-z", *SOURCES], cwd=repository, text=True)
    files = [file for file in [*listed.split("\0"), ENGINE] if (repository / file).is_file()]
    return {str(repository / file): f"{WORKSPACE}/{file}" for file in files}


def find(root: Path, version: str) -> Path:
    """Finds the binary, or builds it."""
    if given := os.environ.get("KLAMM"):
        if not os.access(given, os.X_OK):
            raise SystemExit(f"KLAMM is set to {given}, which is not an executable file")
        return Path(given).resolve()
    if inside := next((root / "src/klamm/_bin").glob("klamm*"), None):
        return inside
    if (root / WORKSPACE).is_dir():
        return build(root / WORKSPACE)
    return installed(version, root.parent.parent) or build(root.parent.parent)


def installed(version: str, repository: Path) -> Path | None:
    """Returns an existing klamm binary that has this version, and prefers one on the PATH."""
    fallbacks = [repository / "target/release", repository / "target/debug"]
    # pip may run in a virtual environment that is not activated.
    fallbacks.append(Path(sys.executable).parent)
    for directory in map(Path, os.get_exec_path()):
        if (directory.parent / "pyvenv.cfg").exists():
            fallbacks.append(directory)
        elif found := binary_in(directory, version):
            return found
    # A virtual environment's copy is stale if the checkout has been built since it was installed.
    binaries = [found for directory in fallbacks if (found := binary_in(directory, version))]
    return max(binaries, key=lambda binary: binary.stat().st_mtime, default=None)


def binary_in(directory: Path, version: str) -> Path | None:
    """Returns the klamm binary in a directory, if it has this version and is not a script."""
    found = shutil.which("klamm", path=directory)
    if found is None or found.lower().endswith((".bat", ".cmd")):
        return None
    with open(found, "rb") as file:
        if file.read(2) == b"#!":
            return None
    output = subprocess.run([found, "--version"], capture_output=True, text=True, check=False)
    return Path(found).resolve() if output.stdout.split()[:2] == ["klamm", version] else None


def build(repository: Path) -> Path:
    """Builds the binary with cargo."""
    if not (repository / "crates" / "klamm-cli").is_dir():
        raise SystemExit(
            "cannot build the klamm binary without its Rust sources: install a wheel, install "
            "from klamm's git repository, or set KLAMM to the path of a klamm binary"
        )
    if shutil.which("cargo") is None:
        raise SystemExit(
            f"cannot build the klamm binary for {platform.system()} {platform.machine()} because "
            "cargo was not found: install Rust (https://rustup.rs), or set KLAMM to the path of a "
            f"klamm binary. Wheels, which need neither, exist for {PLATFORMS}"
        )
    command = ["cargo", "build", "--release", "--locked", "--package", "klamm-cli"]
    command.append("--message-format=json-render-diagnostics")
    built = subprocess.run(command, cwd=repository, stdout=subprocess.PIPE, check=False)
    if built.returncode != 0:
        raise SystemExit(f"`{' '.join(command)}` failed in {repository}")
    messages = map(json.loads, built.stdout.splitlines())
    return Path([path for message in messages if (path := message.get("executable"))][-1])


def platform_tag(binary: Path) -> str:
    """Returns the platform tag for a wheel that contains the binary, from the binary's header."""
    with binary.open("rb") as file:
        header = file.read(16_384)
    # A static binary has no dynamic loader and runs on any Linux distribution.
    if header.startswith(b"\x7fELF") and b"/ld-" not in header[:4096]:
        if machine := ELF_MACHINES.get(struct.unpack_from("<H", header, 18)[0]):
            return f"manylinux_2_17_{machine}.musllinux_1_1_{machine}"
    elif header.startswith(b"\xcf\xfa\xed\xfe"):
        return f"macosx_{oldest_macos(header)}_{MACH_O_MACHINES[word(header, 4)]}"
    elif header.startswith(b"MZ"):
        machine = PE_MACHINES.get(word(header, word(header, 0x3C) + 4) & 0xFFFF)
        return f"win_{machine}" if machine else "win32"
    return sysconfig.get_platform().replace("-", "_").replace(".", "_")


def oldest_macos(header: bytes) -> str:
    """Returns the oldest version of macOS that a Mach-O binary runs on, such as `11_0`."""
    offset = 32
    while (command := word(header, offset)) not in (LC_BUILD_VERSION, LC_VERSION_MIN_MACOSX):
        offset += word(header, offset + 4)
    version = word(header, offset + (12 if command == LC_BUILD_VERSION else 8))
    major, minor = version >> 16, version >> 8 & 0xFF
    # Since macOS 11, installers accept only a minor version of 0.
    return f"{major}_{minor if major == 10 else 0}"


def word(header: bytes, offset: int) -> int:
    """Reads a little-endian 32-bit integer."""
    return int(struct.unpack_from("<I", header, offset)[0])
