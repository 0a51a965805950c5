"""Converts the durations of the Python API to those of the command line."""

import math
import re
from datetime import timedelta

Duration = str | timedelta
"""A `timedelta`, or a string with a unit, such as "2s"."""

_UNIT_SECONDS = {"ms": 0.001, "s": 1, "m": 60, "h": 3600, "d": 86_400, "w": 604_800}


def duration_text(name: str, duration: Duration) -> str:
    """Returns the value for a flag. Raises `ValueError` for a number without a unit."""
    if isinstance(duration, timedelta):
        return f"{math.ceil(duration / timedelta(milliseconds=1))}ms"
    text = str(duration)
    if re.fullmatch(r"[\d.]+", text):
        raise ValueError(f'{name}={text} has no unit; pass a timedelta, "{text}ms" or "{text}s"')
    return text


def seconds_of(text: str) -> float:
    """Returns the length of a duration such as "1m30s". The command itself rejects an invalid one."""
    parts = re.findall(r"(\d+(?:\.\d+)?)\s*(ms|[smhdw])", text.lower())
    return sum(float(number) * _UNIT_SECONDS[unit] for number, unit in parts)
