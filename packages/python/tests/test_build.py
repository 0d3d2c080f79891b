"""The build hook's choice of an installed binary."""

import os
import runpy
from importlib import metadata
from pathlib import Path

import pytest

from klamm._binary import find

installed = runpy.run_path(str(Path(__file__).parent.parent / "hatch_build.py"))["installed"]


def test_only_an_installed_binary_of_the_same_version_is_reused(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    binary, version = Path(find()).resolve(), metadata.version("klamm")
    shims, programs = tmp_path / "shims", tmp_path / "bin"
    shims.mkdir()
    (shims / "klamm").write_text(f"#!/bin/sh\necho klamm {version}\n")
    (shims / "klamm").chmod(0o755)
    programs.mkdir()
    (programs / "klamm").symlink_to(binary)
    monkeypatch.setenv("PATH", f"{shims}{os.pathsep}{programs}")

    assert installed(version) == binary
    assert installed("0.0.1") is None
    (tmp_path / "pyvenv.cfg").touch()
    assert installed(version) is None
