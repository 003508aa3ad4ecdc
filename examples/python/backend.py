# SPDX-License-Identifier: MIT
"""What pip calls to build the package: `make python` does the work, and this packs it."""
import base64
import hashlib
import re
import subprocess
import sysconfig
import zipfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
METADATA = """Metadata-Version: 2.1
Name: dtss
Version: {version}
Summary: Task queue for Python functions, with retries, dependencies and cron schedules
License: MIT
Requires-Python: >=3.8
Description-Content-Type: text/markdown

{readme}"""
WHEEL = """Wheel-Version: 1.0
Generator: dtss
Root-Is-Purelib: false
Tag: {tag}
"""
ENTRY_POINTS = """[console_scripts]
dtss = dtss.__main__:command

[pytest11]
dtss = dtss.testing
"""


def make() -> Path:
    if not (ROOT / "Makefile").exists():
        raise SystemExit("dtss must be built inside the libdtss repository; "
                         "use: pip install 'git+URL#subdirectory=examples/python'")
    try:
        subprocess.run(["make", "-s", "-j2", "python"], cwd=ROOT, check=True)
    except FileNotFoundError:
        raise SystemExit("building dtss requires make and a C compiler") from None
    except subprocess.CalledProcessError:
        raise SystemExit("building libdtss failed; see the output above") from None
    return ROOT / "build/python"


def build_wheel(wheel_directory, config_settings=None, metadata_directory=None):
    built = make()
    version = re.search(r'#define DTSS_VERSION "(.*)"', (ROOT / "include/dtss/version.h").read_text()).group(1)
    tag = "py3-none-" + re.sub(r"[-.]", "_", sysconfig.get_platform())
    info, record = f"dtss-{version}.dist-info", []
    name = f"dtss-{version}-{tag}.whl"
    with zipfile.ZipFile(Path(wheel_directory) / name, "w", zipfile.ZIP_DEFLATED) as wheel:
        def add(path: str, data: bytes, mode: int = 0o644) -> None:
            entry = zipfile.ZipInfo(path)
            entry.external_attr, entry.compress_type = (0o100000 | mode) << 16, zipfile.ZIP_DEFLATED
            wheel.writestr(entry, data)
            digest = base64.urlsafe_b64encode(hashlib.sha256(data).digest()).rstrip(b"=").decode()
            record.append(f"{path},sha256={digest},{len(data)}\n")

        for file in sorted(built.glob("dtss/**/*")):
            if file.is_file() and file.suffix != ".pyc":
                add(file.relative_to(built).as_posix(), file.read_bytes(), file.stat().st_mode & 0o777)
        readme = Path(__file__).with_name("README.md").read_text(encoding="utf-8")
        add(f"{info}/METADATA", METADATA.format(version=version, readme=readme).encode())
        add(f"{info}/WHEEL", WHEEL.format(tag=tag).encode())
        add(f"{info}/entry_points.txt", ENTRY_POINTS.encode())
        add(f"{info}/LICENSE", (ROOT / "LICENSE").read_bytes())
        wheel.writestr(f"{info}/RECORD", "".join(record) + f"{info}/RECORD,,\n")
    return name


def build_sdist(sdist_directory, config_settings=None):
    raise SystemExit("dtss has no source distribution; install it from the repository")
