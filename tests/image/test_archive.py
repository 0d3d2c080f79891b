"""Tests that run for every architecture. KLAMM_EMULATOR names qemu-user for a foreign one."""

import json
import os
import subprocess
from pathlib import Path


def run(bundle: Path, program: str, *arguments: str) -> str:
    """Runs a program of the image with the image's libraries."""
    root = bundle / "rootfs"
    loader = next(root.glob("lib/*/ld-linux-*"))
    emulator = os.environ.get("KLAMM_EMULATOR", "").split()
    dynamic = [] if program == "klamm" else [loader, "--library-path", loader.parent]
    command = [*emulator, *dynamic, root / "usr/bin" / program, *arguments]
    return subprocess.run(command, check=True, capture_output=True, text=True).stdout


def test_oci_and_docker_manifests_describe_the_same_image(archive: Path, tmp_path: Path) -> None:
    configs = [
        json.loads(subprocess.check_output(["skopeo", "inspect", "--config", f"{kind}:{archive}"]))
        for kind in ["oci-archive", "docker-archive"]
    ]
    assert configs[0] == configs[1]
    assert f"-{configs[0]['architecture']}." in archive.name
    assert "Entrypoint" not in configs[0]["config"]
    copy = ["skopeo", "copy", "-q", f"docker-archive:{archive}", f"dir:{tmp_path}/copy"]
    subprocess.run(copy, check=True)


def test_programs_run_and_links_have_targets(bundle: Path) -> None:
    root = bundle / "rootfs"
    assert run(bundle, "bash", "-c", "echo $((6 * 7))") == "42\n"
    assert run(bundle, "klamm", "--version").startswith("klamm ")
    run(bundle, "nc", "-h")
    applets = run(bundle, "busybox", "--list").split()
    for link in filter(Path.is_symlink, root.rglob("*")):
        target = os.readlink(link)
        assert (root / target[1:] if target.startswith("/") else link.parent / target).exists()
        assert target != "busybox" or link.name in applets


def test_every_package_has_its_license(bundle: Path) -> None:
    root = bundle / "rootfs"
    packages = [file.name for file in (root / "var/lib/dpkg/status.d").iterdir()]
    assert "busybox" in packages
    for package in packages:
        assert (root / "usr/share/doc" / package / "copyright").is_file()
    assert (root / "usr/share/common-licenses/GPL-3").is_file()
