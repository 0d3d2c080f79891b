"""The build hook's choice of an installed binary."""

import os
import runpy
import shutil
import sys
from importlib import metadata
from pathlib import Path

import pytest

from klamm._binary import find

installed = runpy.run_path(str(Path(__file__).parent.parent / "hatch_build.py"))["installed"]


@pytest.fixture(autouse=True)
def python_without_klamm(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(sys, "executable", str(tmp_path / "python"))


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

    assert installed(version, tmp_path) == binary
    assert installed("0.0.1", tmp_path) is None


@pytest.mark.parametrize("is_activated", [True, False])
def test_binary_of_a_virtual_environment_is_reused_unless_the_checkout_has_a_newer_one(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, is_activated: bool
) -> None:
    binary, version = Path(find()).resolve(), metadata.version("klamm")
    environment, build = tmp_path / "venv/bin", tmp_path / "target/debug"
    environment.mkdir(parents=True)
    (tmp_path / "venv/pyvenv.cfg").touch()
    shutil.copy(binary, environment / "klamm")
    os.utime(environment / "klamm", (0, 0))
    monkeypatch.setenv("PATH", str(environment if is_activated else tmp_path))
    if not is_activated:
        monkeypatch.setattr(sys, "executable", str(environment / "python"))
    assert installed(version, tmp_path) == (environment / "klamm").resolve()

    build.mkdir(parents=True)
    (build / "klamm").symlink_to(binary)
    assert installed(version, tmp_path) == binary
