"""Installs each language's package from the release in `KLAMM_DIST`, and runs a short program.

Each program starts a cluster with the data directory `data`, fails a partition over, and stops it.
It also sleeps for `SLEEP_SECONDS`, and checks that this time has passed in the cluster.
"""

from __future__ import annotations

import os
import platform
import shutil
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

DIST = Path(os.environ["KLAMM_DIST"]).resolve()
HERE = Path(__file__).parent
BINARY = Path(os.environ["KLAMM"]).resolve()
HAS_VIRTUAL_TIME = sys.platform == "linux" and platform.machine() == "x86_64"


def run(program: str | Path, *arguments: str | Path) -> str:
    found = shutil.which(program)
    assert found, f"{program} is not installed"
    return subprocess.check_output([found, *arguments], encoding="utf-8", timeout=600)


def launch(program: str | Path, *arguments: str | Path, klamm: Path = BINARY) -> None:
    """Run a program in real time and, where the platform allows, for an hour of virtual time."""
    run(program, *arguments)
    if HAS_VIRTUAL_TIME:
        shutil.rmtree("data")
        virtual_time = ["run", "--virtual-time", "--no-cluster", "--"]
        run(klamm, *virtual_time, "env", "SLEEP_SECONDS=3600", program, *arguments)


@pytest.fixture(autouse=True)
def _project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    shutil.copytree(HERE / "launchers", tmp_path / "project")
    monkeypatch.chdir(tmp_path / "project")
    monkeypatch.delenv("KLAMM", raising=False)
    yield
    # The two brokers that did not crash have shut down gracefully.
    assert len(list(Path("data").glob("node-[123]/logs/.kafka_cleanshutdown"))) == 2


def test_python() -> None:
    run(sys.executable, "-m", "venv", "venv")
    scripts = Path("venv", "Scripts" if os.name == "nt" else "bin").absolute()
    suffix = ".exe" if os.name == "nt" else ""
    python = scripts / f"python{suffix}"
    run(python, "-m", "pip", "install", "--no-index", "--only-binary=klamm", "-f", DIST, "klamm")
    assert run(scripts / f"klamm{suffix}", "--version").startswith("klamm ")
    launch(python, "launch.py", klamm=scripts / "klamm")


def test_javascript() -> None:
    target = run("node", "--print", "process.platform + '-' + process.arch").strip()
    packages = [*DIST.glob("klamm-[0-9]*.tgz"), *DIST.glob(f"klamm-{target}-*.tgz")]
    Path("package.json").write_text("{}")
    run("npm", "install", "--offline", "--no-audit", *packages)
    launch("node", "launch.mjs")


def test_java() -> None:
    (directory,) = DIST.glob("maven/klamm/klamm-junit5/[0-9]*")
    jars = [directory / f"klamm-junit5-{directory.name}.jar"]
    jars += DIST.glob("maven/klamm/klamm-binary/*/*.jar")
    launch("java", "-cp", os.pathsep.join(map(str, jars)), "Launch.java")


def test_go(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("KLAMM_RELEASE", str(DIST))
    module = HERE.parents[1] / "packages/go"
    run("go", "mod", "init", "launch")
    run("go", "mod", "edit", "-require=klamm@v0.0.0", f"-replace=klamm={module}")
    launch("go", "test", "-count=1", "-timeout=2h")
