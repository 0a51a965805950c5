"""Finds the executable of the wheel, and runs it."""

import json
import os
import subprocess
from collections.abc import Mapping, Sequence
from functools import cache
from importlib import metadata
from pathlib import Path
from threading import Thread, Timer
from typing import Any

Configs = Mapping[str, str | int | bool]
"""Kafka configs by name."""

TIMEOUT_SECONDS = 120
"""How long the executable may take to start, to stop, or to finish a command."""


class SluiceError(Exception):
    """The broker failed to start, or a command or node control failed."""


@cache
def executable() -> Path:
    """Returns the path of the `sluice` executable that was installed with this package."""
    name = "sluice.exe" if os.name == "nt" else "sluice"
    # After `pip install --target`, the executable is beside the package, not at its recorded path.
    beside = Path(__file__).parent.parent / "bin" / name
    if beside.exists():
        return beside.resolve()
    for file in metadata.files("sluice-broker") or []:
        if file.name == name:
            return Path(file.locate()).resolve()
    raise SluiceError("the package sluice-broker has no executable; install its wheel again")


def config_flags(flag: str, configs: Configs) -> list[str]:
    """Returns one `FLAG=NAME=VALUE` argument for each config."""
    return [
        f"{flag}={name}={str(value).lower() if isinstance(value, bool) else value}"
        for name, value in configs.items()
    ]


def _environment() -> dict[str, str]:
    # Variables such as SLUICE_CONTEXT and SLUICE_REGISTRY may point to a real cluster.
    return {name: value for name, value in os.environ.items() if not name.startswith("SLUICE_")}


def run_command(args: Sequence[str], stdin: str, timeout_seconds: float, skips_faults: bool = False) -> str:
    """Runs `sluice ARGS...`, and returns its standard output."""
    try:
        result = subprocess.run(
            [executable(), *args],
            input=stdin,
            capture_output=True,
            encoding="utf-8",
            env=_environment() | ({"SLUICE_TEST_CONTROL": "1"} if skips_faults else {}),
            timeout=timeout_seconds,
        )
    except subprocess.TimeoutExpired as error:
        raise SluiceError(f"sluice {' '.join(args)} did not finish within {timeout_seconds:g} s") from error
    if result.returncode != 0:
        raise SluiceError(result.stderr.strip() or f"sluice exited with code {result.returncode}")
    return result.stdout


class FixtureProcess:
    """A running `sluice demo --fixture`.

    It stops and deletes its data when its standard input closes, which also happens if Python is killed.
    """

    def __init__(self, args: Sequence[str]) -> None:
        self.log_lines: list[str] = []
        """The log of all nodes so far."""
        self._process = subprocess.Popen(
            [executable(), "demo", "--fixture", "--logs", *args],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            encoding="utf-8",
            errors="replace",
            env=_environment(),
            # The process must survive a signal to the group of pytest, so that it can clean up.
            start_new_session=True,
        )
        self._log_reader = Thread(target=self._read_log, daemon=True)
        self._log_reader.start()
        try:
            self.ready: dict[str, Any] = json.loads(self._read_ready_line())
        except BaseException:
            self.stop()
            raise

    def _read_log(self) -> None:
        assert self._process.stderr is not None
        with self._process.stderr as lines:
            for line in lines:
                self.log_lines.append(line.rstrip("\n"))

    def _read_ready_line(self) -> str:
        assert self._process.stdout is not None
        watchdog = Timer(TIMEOUT_SECONDS, self._kill_at_timeout)
        watchdog.start()
        try:
            line: str = self._process.stdout.readline()
        finally:
            watchdog.cancel()
        if line:
            return line
        self._log_reader.join(TIMEOUT_SECONDS)
        raise SluiceError("\n".join(self.log_lines))

    def _kill_at_timeout(self) -> None:
        self.log_lines.append(f"the broker did not start within {TIMEOUT_SECONDS} s")
        self._process.kill()

    def stop(self) -> None:
        """Stops the process, and waits until it has deleted its data."""
        assert self._process.stdin is not None
        assert self._process.stdout is not None
        self._process.stdin.close()
        # A forked child may hold the input open. On Windows, `terminate` would skip the cleanup.
        if os.name == "posix":
            self._process.terminate()
        try:
            self._process.wait(TIMEOUT_SECONDS)
        except subprocess.TimeoutExpired as error:
            self._process.kill()
            raise SluiceError(
                f"the broker did not stop within {TIMEOUT_SECONDS} s, and was killed"
            ) from error
        finally:
            self._process.stdout.close()
