"""The pytest fixtures. Each pytest process, and so each worker of pytest-xdist, has its own brokers."""

from collections.abc import Generator, Iterator

import pytest

from .broker import Broker
from .process import Configs

_log_starts: dict[Broker, int] = {}
"""For each running broker of the fixtures, the number of log lines from before the current test."""


def _running(broker: Broker) -> Iterator[Broker]:
    with broker:
        _log_starts[broker] = len(broker.log)
        yield broker
        del _log_starts[broker]


def _after_reset(broker: Broker) -> Broker:
    broker.reset()
    _log_starts[broker] = len(broker.log)
    return broker


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup() -> None:
    _log_starts.update({broker: len(broker.log) for broker in _log_starts})


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport() -> Generator[None, pytest.TestReport, pytest.TestReport]:
    """Adds the log lines of a failed test to its report."""
    report = yield
    for broker, start in _log_starts.items():
        if report.failed and (lines := broker.log[start:]):
            report.sections.append((f"Sluice log ({broker.bootstrap})", "\n".join(lines)))
    return report


@pytest.fixture(scope="session")
def sluice_configs() -> Configs:
    """The broker configs. Override this fixture in conftest.py to set some."""
    return {}


@pytest.fixture(scope="session")
def sluice_session(sluice_configs: Configs) -> Iterator[Broker]:
    """The broker of `sluice`, without the reset, for fixtures with a wider scope."""
    yield from _running(Broker(configs=sluice_configs))


@pytest.fixture(scope="session")
def sluice_cluster_session(sluice_configs: Configs) -> Iterator[Broker]:
    """The cluster of `sluice_cluster`, without the reset, for fixtures with a wider scope."""
    yield from _running(Broker(brokers=3, configs=sluice_configs))


@pytest.fixture
def sluice(sluice_session: Broker) -> Broker:
    """A broker without topics, groups, schemas or faults."""
    return _after_reset(sluice_session)


@pytest.fixture
def sluice_cluster(sluice_cluster_session: Broker) -> Broker:
    """A cluster of three running nodes, without topics, groups, schemas or faults."""
    return _after_reset(sluice_cluster_session)
