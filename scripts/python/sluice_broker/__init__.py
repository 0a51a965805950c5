"""Runs a Sluice broker or cluster for tests. The pytest fixtures are in `sluice_broker.plugin`."""

from .broker import Broker, Fault
from .durations import Duration
from .process import Configs, SluiceError, executable

__all__ = ["Broker", "Configs", "Duration", "Fault", "SluiceError", "executable"]
