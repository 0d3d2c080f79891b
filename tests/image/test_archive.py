"""Tests that need no engine, and so run for every architecture.

KLAMM_EMULATOR names qemu-user for a foreign one.
"""

import json
import os
import subprocess
import tarfile
from pathlib import Path

import pytest


@pytest.fixture(scope="module")
def root(archive: Path, tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Unpacks the image's only layer."""
    directory = tmp_path_factory.mktemp("root")
    with tarfile.open(archive) as image:
        [layer] = json.load(image.extractfile("manifest.json"))[0]["Layers"]
        with tarfile.open(fileobj=image.extractfile(layer)) as files:
            files.extractall(directory, filter="tar")
    return directory


def run(root: Path, program: str, *arguments: str) -> str:
    """Runs a program of the image with the image's libraries."""
    loader = next(root.glob("lib/*/ld-linux-*"))
    emulator = os.environ.get("KLAMM_EMULATOR", "").split()
    dynamic = [] if program == "klamm" else [loader, "--library-path", loader.parent]
    command = [*emulator, *dynamic, root / "usr/bin" / program, *arguments]
    return subprocess.run(command, check=True, capture_output=True, text=True).stdout


def test_oci_and_docker_manifests_describe_the_same_image(archive: Path, tmp_path: Path) -> None:
    # `docker load` may read only Docker's manifest, but a release is published from the OCI one.
    configs = [
        json.loads(subprocess.check_output(["skopeo", "inspect", "--config", f"{kind}:{archive}"]))
        for kind in ["oci-archive", "docker-archive"]
    ]
    assert configs[0] == configs[1]
    assert f"-{configs[0]['architecture']}." in archive.name
    assert "Entrypoint" not in configs[0]["config"]
    for kind in ["oci-archive", "docker-archive"]:
        subprocess.run(
            ["skopeo", "copy", "-q", f"{kind}:{archive}", f"dir:{tmp_path}/{kind}"], check=True
        )


def test_programs_run_and_links_have_targets(root: Path) -> None:
    assert run(root, "bash", "-c", "echo $((6 * 7))") == "42\n"
    assert run(root, "klamm", "--version").startswith("klamm ")
    run(root, "nc", "-h")
    applets = run(root, "busybox", "--list").split()
    for link in filter(Path.is_symlink, root.rglob("*")):
        target = os.readlink(link)
        assert (root / target[1:] if target.startswith("/") else link.parent / target).exists()
        assert target != "busybox" or link.name in applets


def test_every_package_has_its_license(root: Path) -> None:
    packages = [file.name for file in (root / "var/lib/dpkg/status.d").iterdir()]
    assert "busybox" in packages
    for package in packages:
        assert (root / "usr/share/doc" / package / "copyright").is_file()
    assert (root / "usr/share/common-licenses/GPL-3").is_file()
