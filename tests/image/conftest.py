"""Fixtures for the image in the archive that KLAMM_IMAGE names."""

import os
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
from runtime import Container, unpack


@pytest.fixture(scope="session")
def archive() -> Path:
    return Path(os.environ["KLAMM_IMAGE"])


@pytest.fixture(scope="session")
def bundle(archive: Path, tmp_path_factory: pytest.TempPathFactory) -> Path:
    return unpack(archive, tmp_path_factory.mktemp("image"))


@pytest.fixture
def create(bundle: Path, tmp_path: Path) -> Iterator[Callable[[], Container]]:
    containers: list[Container] = []

    def create() -> Container:
        containers.append(Container(bundle, tmp_path / str(len(containers))))
        return containers[-1]

    yield create
    for container in containers:
        container.remove()


@pytest.fixture
def kafka(create: Callable[[], Container]) -> Container:
    return create()
