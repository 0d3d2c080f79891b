"""Fixtures for the image in the archive that KLAMM_IMAGE names."""

import os
from collections.abc import Iterator
from pathlib import Path

import engine
import pytest
from containers import Container, docker


@pytest.fixture(scope="session")
def archive() -> Path:
    return Path(os.environ["KLAMM_IMAGE"])


@pytest.fixture(scope="session")
def loaded(archive: Path) -> Iterator[str]:
    with engine.running():
        yield docker("load", "--input", archive).removeprefix("Loaded image: ")


@pytest.fixture
def image(loaded: str) -> Iterator[str]:
    """Returns the image's name, and afterwards logs and removes what the test has created."""
    yield loaded
    for name in docker("ps", "--all", "--quiet").split():
        print(Container(name).logs())
        docker("rm", "--force", name)
    docker("network", "prune", "--force")
    for volume in docker("volume", "ls", "--quiet").split():
        docker("volume", "rm", volume)
