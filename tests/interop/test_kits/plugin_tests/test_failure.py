"""The second test fails on purpose. python_test.ts reads its report."""

from sluice_broker import Broker


def test_passes(sluice: Broker) -> None:
    sluice.add_fault("produce", topic="of-first", lose_response=True)


def test_fails(sluice: Broker) -> None:
    sluice.add_fault("produce", topic="of-second", lose_response=True)
    assert sluice.list_faults() == []
