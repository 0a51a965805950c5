"""A broker or cluster for tests, with thin wrappers of the `sluice` commands and the node controls."""

import json
from base64 import b64decode
from collections.abc import Sequence
from http.client import HTTPConnection
from typing import Any, Self, TypedDict, cast
from urllib.parse import quote

from .durations import Duration, duration_text, seconds_of
from .process import TIMEOUT_SECONDS, Configs, FixtureProcess, SluiceError, config_flags, run_command

_TIMEOUT = "30s"
"""How long a command tries to reach a broker. The default of the commands is too short for a busy machine."""


class Fault(TypedDict):
    """A fault rule. It also has the other fields that `sluice fault list -o json` prints."""

    id: str
    hits: int


class Broker:
    """Starts `brokers` nodes on free ports. Call `stop`, or use it in a `with` statement.

    A duration is a `timedelta`, or a string such as "2s". A failed call raises `SluiceError`.
    """

    def __init__(self, *, brokers: int = 1, configs: Configs | None = None) -> None:
        self._process = FixtureProcess([f"--brokers={brokers}", *config_flags("--set", configs or {})])
        ready = self._process.ready
        self._http = f"{ready['http']['host']}:{ready['http']['port']}"
        self.bootstrap: str = ready["bootstrap"]
        """The value for `bootstrap.servers`."""
        self.schema_registry: str = f"http://{self._http}"
        """The URL of the schema registry."""
        self.log: Sequence[str] = self._process.log_lines
        """The lines that the nodes have logged so far."""

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()

    def stop(self) -> None:
        """Stops all nodes, and deletes their data."""
        self._process.stop()

    def run(self, *args: str, stdin: str = "", timeout: Duration = f"{TIMEOUT_SECONDS}s") -> str:
        """Runs any `sluice` command against this broker, and returns its standard output."""
        seconds = seconds_of(duration_text("timeout", timeout))
        return run_command([*args, f"--bootstrap={self.bootstrap}"], stdin, seconds)

    def create_topic(
        self, topic: str, *, partitions: int | None = None, configs: Configs | None = None
    ) -> None:
        """`sluice topic create`"""
        self._command(
            "topic", "create", topic, *config_flags("--config", configs or {}), partitions=partitions
        )

    def values(self, topic: str) -> list[str | bytes | None]:
        """Returns the committed values of a topic, in order within each partition.

        Text is a `str`, binary data is `bytes`, and a tombstone is None.
        """
        output = self._command("consume", topic, "--from=start", "--exit", "--committed", format="json")
        records = [json.loads(line) for line in output.split("\n") if line]
        return [b64decode(one["valueBase64"]) if "valueBase64" in one else one["value"] for one in records]

    def add_fault(
        self,
        api: str,
        *,
        topic: str | None = None,
        partition: int | None = None,
        group: str | None = None,
        transactional_id: str | None = None,
        client_id: str | None = None,
        broker: int | None = None,
        error: str | None = None,
        after_append: bool = False,
        lose_response: bool = False,
        delay: Duration | None = None,
        count: int | None = None,
    ) -> Fault:
        """`sluice fault add`"""
        output = self._command(
            "fault",
            "add",
            api,
            topic=topic,
            partition=partition,
            group=group,
            transactional_id=transactional_id,
            client_id=client_id,
            broker=broker,
            error=error,
            after_append=after_append,
            lose_response=lose_response,
            delay=None if delay is None else duration_text("delay", delay),
            count=count,
            output="json",
        )
        return cast(Fault, json.loads(output))

    def list_faults(self) -> list[Fault]:
        """`sluice fault list`"""
        return cast(list[Fault], json.loads(self._command("fault", "list", output="json")))

    def remove_fault(self, id: str) -> None:
        """`sluice fault remove`"""
        self._command("fault", "remove", id)

    def clear_faults(self) -> None:
        """`sluice fault clear`"""
        self._command("fault", "clear")

    def wait_for_group(
        self,
        group: str,
        *,
        members: int | None = None,
        lag: int | None = None,
        topics: str | Sequence[str] = (),
        timeout: Duration = _TIMEOUT,
    ) -> None:
        """`sluice group wait`"""
        flags = [f"--topic={topic}" for topic in ([topics] if isinstance(topics, str) else topics)]
        timeout = duration_text("timeout", timeout)
        self._command("group", "wait", group, *flags, members=members, lag=lag, timeout=timeout)

    def clean_topic(self, topic: str) -> None:
        """`sluice topic clean`"""
        self._command("topic", "clean", topic)

    def reset(self, *, keep_topics: bool = False) -> None:
        """Undoes all node failures, and runs `sluice cluster reset`."""
        self._post("/demo/restore")
        self._command("cluster", "reset", keep_topics=keep_topics, yes=True)

    def restart(self) -> None:
        """Restarts all nodes, one after another, with the same ports and data."""
        self._post("/demo/restart")

    def stop_node(self, node: int) -> None:
        """Stops a node gracefully. Node ids start at 1."""
        self._post(f"/demo/nodes/{node}/stop")

    def kill_node(self, node: int) -> None:
        """Kills the process of a node, as in a crash."""
        self._post(f"/demo/nodes/{node}/kill")

    def start_node(self, node: int) -> None:
        """Starts a stopped node, and waits until it serves."""
        self._post(f"/demo/nodes/{node}/start")

    def move_leader(self, topic: str, *, partition: int = 0, to: int | None = None) -> int:
        """Makes another replica the leader, and returns its node id once all running nodes report it."""
        path = f"/demo/topics/{quote(topic, safe='')}/partitions/{partition}/move-leader"
        return int(self._post(path if to is None else f"{path}?to={to}")["leaderId"])

    def _command(self, *args: str, **options: str | int | bool | None) -> str:
        flags = [
            f"--{name.replace('_', '-')}{'' if value is True else f'={value}'}"
            for name, value in {"timeout": _TIMEOUT, **options}.items()
            if value is not None and value is not False
        ]
        # The timeout of the command comes first, because its message has the cause.
        seconds = seconds_of(str(options.get("timeout", _TIMEOUT))) + TIMEOUT_SECONDS
        return run_command([*args, *flags, f"--bootstrap={self.bootstrap}"], "", seconds, skips_faults=True)

    def _post(self, path: str) -> Any:
        # Unlike urllib, http.client ignores the proxy variables.
        connection = HTTPConnection(self._http, timeout=TIMEOUT_SECONDS)
        try:
            connection.request("POST", path)
            response = connection.getresponse()
            body = json.loads(response.read() or "null")
        except OSError as error:
            raise SluiceError(f"POST {path} failed: {error}") from error
        finally:
            connection.close()
        if response.status >= 400:
            raise SluiceError(body["detail"])
        return body
