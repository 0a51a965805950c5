"""The parts of the pytest plugin that the manual's examples do not use."""

import json
from datetime import timedelta
from http.client import HTTPConnection

import pytest

from sluice_broker import Broker, SluiceError


def subjects(sluice: Broker) -> object:
    connection = HTTPConnection(sluice.schema_registry.removeprefix("http://"))
    connection.request("GET", "/subjects")
    return json.load(connection.getresponse())


@pytest.mark.parametrize("round", range(4))
def test_each_test_gets_an_empty_broker(sluice: Broker, round: int) -> None:
    assert (sluice.list_faults(), subjects(sluice)) == ([], [])
    # This fails if the topic of an earlier test still exists.
    sluice.create_topic("orders")
    sluice.run("schema", "register", "orders-value", "-", "--type=AVRO", stdin='"string"')
    sluice.add_fault("produce", error="NOT_ENOUGH_REPLICAS")
    assert subjects(sluice) == ["orders-value"]


def test_the_configs_come_from_the_fixture(sluice: Broker) -> None:
    assert sluice.run("config", "get", "num.partitions", "--broker=1") == "2\n"
    assert sluice.run("config", "get", "auto.create.topics.enable", "--broker=1") == "false\n"


def test_values_omits_records_that_are_not_committed(sluice: Broker) -> None:
    sluice.create_topic("orders", partitions=1)
    sluice.run("produce", "orders", stdin="tea")
    sluice.add_fault("end-txn", error="INVALID_TXN_STATE")
    with pytest.raises(SluiceError):
        sluice.run("produce", "orders", "--transaction", stdin="milk")
    assert sluice.run("consume", "orders", "--exit", "--uncommitted") == "tea\nmilk\n"
    assert sluice.values("orders") == ["tea"]


def test_fault_rules_apply_to_run_but_not_to_values(sluice: Broker) -> None:
    sluice.create_topic("orders", partitions=1)
    sluice.run("produce", "orders", stdin="tea")
    sluice.add_fault("fetch", error="TOPIC_AUTHORIZATION_FAILED", count=1)
    assert sluice.values("orders") == ["tea"]
    with pytest.raises(SluiceError, match="TOPIC_AUTHORIZATION_FAILED"):
        sluice.run("consume", "orders", "--exit")


def test_every_option_of_a_fault_reaches_the_broker(sluice: Broker) -> None:
    first = sluice.add_fault(
        "produce",
        topic="orders",
        partition=0,
        transactional_id="tx",
        client_id="-shop",
        broker=1,
        error="REQUEST_TIMED_OUT",
        after_append=True,
        delay="2s",
        count=1,
    )
    expected = {"topic": "orders", "partition": 0, "transactionalId": "tx", "clientId": "-shop", "broker": 1}
    expected |= {"error": "REQUEST_TIMED_OUT", "afterAppend": True, "delayMs": 2000, "count": 1, "hits": 0}
    assert dict(first).items() >= expected.items()

    second = sluice.add_fault("heartbeat", group="billing", lose_response=True)
    sluice.remove_fault(first["id"])
    assert sluice.list_faults() == [second]
    sluice.clear_faults()
    assert sluice.list_faults() == []


def test_a_failure_raises_an_error_with_its_reason(sluice: Broker) -> None:
    with pytest.raises(SluiceError, match="NOT_ENOUGH_REPLICAS"):
        sluice.add_fault("produce", error="REBALANCE_IN_PROGRESS")
    with pytest.raises(SluiceError, match="billing"):
        sluice.wait_for_group("billing", members=1, timeout="500ms")
    with pytest.raises(SluiceError, match="unknown node 2"):
        sluice.kill_node(2)
    with pytest.raises(SluiceError, match=r"num\.partitions"):
        Broker(configs={"num.partitions": "many"})


def test_a_reset_starts_the_nodes_that_a_test_has_stopped(sluice_cluster: Broker) -> None:
    sluice_cluster.create_topic("orders", partitions=1)
    assert sluice_cluster.move_leader("orders", to=2) == 2
    sluice_cluster.stop_node(2)
    sluice_cluster.run("produce", "orders", "--timeout=30s", stdin="tea\n")
    sluice_cluster.start_node(2)
    assert sluice_cluster.values("orders") == ["tea"]

    sluice_cluster.kill_node(1)
    sluice_cluster.kill_node(3)
    sluice_cluster.reset()
    sluice_cluster.create_topic("orders")
    assert sluice_cluster.values("orders") == []


def test_a_duration_is_a_timedelta_or_has_a_unit(sluice: Broker) -> None:
    assert dict(sluice.add_fault("produce", delay=timedelta(seconds=1.5)))["delayMs"] == 1500
    with pytest.raises(ValueError, match="delay=2 has no unit"):
        sluice.add_fault("produce", delay=2)  # type: ignore[arg-type]


def test_values_returns_binary_data_as_bytes_until_a_reset(sluice: Broker) -> None:
    sluice.create_topic("images", partitions=1)
    sluice.run("produce", "images", "--format=json", stdin='{"valueBase64": "//4B"}\n{"value": "text"}\n')
    assert sluice.values("images") == [b"\xff\xfe\x01", "text"]
    sluice.reset(keep_topics=True)
    assert sluice.values("images") == []


def test_a_command_that_never_ends_times_out(sluice: Broker) -> None:
    sluice.create_topic("orders")
    with pytest.raises(SluiceError, match="did not finish within 1 s"):
        sluice.run("consume", "orders", timeout="1s")
