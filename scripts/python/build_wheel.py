"""Packs an executable and the package sluice_broker into a wheel, for scripts/build/wheel.ts.

Usage: build_wheel.py EXECUTABLE WHEEL. The version and the tags are taken from the name of the wheel.
The format is specified at https://packaging.python.org/specifications/binary-distribution-format/.
"""

import base64
import hashlib
import stat
import sys
from pathlib import Path
from zipfile import ZIP_DEFLATED, ZipFile, ZipInfo

HERE = Path(__file__).resolve().parent
ROOT = HERE.parent.parent

METADATA = """\
Metadata-Version: 2.4
Name: sluice-broker
Version: {version}
Summary: A Kafka-compatible message broker in one executable, with pytest fixtures
License-Expression: MIT
License-File: LICENSE
Classifier: Framework :: Pytest
Classifier: Typing :: Typed
Requires-Python: >=3.15
Description-Content-Type: text/markdown

"""


def record_line(path: str, content: bytes) -> str:
    digest = base64.urlsafe_b64encode(hashlib.sha256(content).digest()).rstrip(b"=").decode()
    return f"{path},sha256={digest},{len(content)}\n"


def build(executable: Path, wheel: Path) -> None:
    name, version, python, abi, platform = wheel.stem.split("-")
    info = f"{name}-{version}.dist-info"
    script = f"{name}-{version}.data/scripts/sluice{'.exe' if platform.startswith('win') else ''}"
    sources = [*sorted((HERE / name).glob("*.py")), HERE / name / "py.typed"]
    files = {
        **{f"{name}/{source.name}": source.read_bytes() for source in sources},
        script: executable.read_bytes(),
        f"{info}/METADATA": METADATA.format(version=version).encode()
        + (ROOT / "src/manual/pytest.md").read_bytes(),
        f"{info}/WHEEL": (
            f"Wheel-Version: 1.0\nGenerator: sluice\nRoot-Is-Purelib: false\nTag: {python}-{abi}-{platform}\n"
        ).encode(),
        f"{info}/entry_points.txt": f"[pytest11]\nsluice = {name}.plugin\n".encode(),
        f"{info}/licenses/LICENSE": (ROOT / "LICENSE").read_bytes(),
    }
    record = "".join(record_line(path, content) for path, content in files.items())
    files[f"{info}/RECORD"] = f"{record}{info}/RECORD,,\n".encode()
    with ZipFile(wheel, "w") as archive:
        for path, content in files.items():
            entry = ZipInfo(path)
            entry.external_attr = (stat.S_IFREG | (0o755 if path == script else 0o644)) << 16
            archive.writestr(entry, content, ZIP_DEFLATED)


if __name__ == "__main__":
    build(Path(sys.argv[1]), Path(sys.argv[2]))
