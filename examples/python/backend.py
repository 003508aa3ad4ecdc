# SPDX-License-Identifier: MIT
"""The build backend that pip calls (PEP 517). `make python` builds the package, and this file packs it."""
import base64
import hashlib
import io
import os
import re
import shutil
import subprocess
import sysconfig
import tarfile
import tempfile
import zipfile
from pathlib import Path

# The source distribution has the layout of the repository, and only the parts that `make python` reads.
SOURCES = ["LICENSE", "Makefile", "include", "lib", "pkgconfig", "examples/programs.mk", "examples/common",
           "examples/dtss", "examples/dtss-agent", "examples/dtss-slurm", "examples/dtssd", "examples/python"]
# The list of packages comes last, so that it can be copied up to the end of the line.
NEEDED = ('on macOS, see "macOS and Windows" in man/guide/first-steps.md; '
          "on Debian or Ubuntu, building dtss needs these packages: gcc libc6-dev make pkg-config libsqlite3-dev "
          "libmicrohttpd-dev libjansson-dev libcurl4-openssl-dev libyaml-dev libgnutls28-dev")
METADATA = """Metadata-Version: 2.1
Name: dtss
Version: {version}
Summary: Task queue for Python functions, with retries, dependencies and cron schedules
License: MIT
Classifier: Operating System :: POSIX :: Linux
Classifier: Programming Language :: Python :: 3
Classifier: Typing :: Typed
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
dtssd = dtss.__main__:scheduler
dtss-agent = dtss.__main__:agent

[pytest11]
dtss = dtss.testing
"""


def find_root() -> Path:
    """
    Return the top of the source tree. Before version 21.3, pip builds a copy of this folder alone, and does not say
    where the original is. The shell's directory leads to it if the user has followed the manual.
    """
    own, shell = Path(__file__).resolve(), Path(os.environ.get("PWD", "/"))
    for root in own.parent.parent.parent, shell, *shell.parents:
        backend = root / "examples/python/backend.py"
        if (root / "Makefile").is_file() and backend.is_file() and backend.read_bytes() == own.read_bytes():
            return root
    raise SystemExit("dtss must be built inside its source tree, and pip before 21.3 builds a copy of one folder; "
                     "run pip in the source tree, or first run: pip install --upgrade pip")


def find_version() -> str:
    return re.findall(r'#define DTSS_VERSION "(.*)"', (find_root() / "include/dtss/version.h").read_text())[0]


def metadata() -> bytes:
    readme = Path(__file__).with_name("README.md").read_text(encoding="utf-8")
    return METADATA.format(version=find_version(), readme=readme).encode()


def files_in(path: Path) -> "list[Path]":
    return [file for file in [path, *sorted(path.glob("**/*"))] if file.is_file() and file.suffix != ".pyc"]


def pack_wheel(built: Path, wheel_directory: str) -> str:
    """Pack the directory built/dtss as a wheel for this machine, and return the name of the wheel."""
    version = find_version()
    platform = re.sub(r"^(macosx-(?!10\.)\d+)[.\d]*", r"\1.0", sysconfig.get_platform())  # Tags have 14.0, not 14.2.
    tag = "py3-none-" + re.sub(r"[-.]", "_", platform)
    info, record = f"dtss-{version}.dist-info", []
    name = f"dtss-{version}-{tag}.whl"
    with zipfile.ZipFile(Path(wheel_directory) / name, "w", zipfile.ZIP_DEFLATED) as wheel:
        def add(path: str, data: bytes, mode: int = 0o644) -> None:
            entry = zipfile.ZipInfo(path)
            entry.external_attr, entry.compress_type = (0o100000 | mode) << 16, zipfile.ZIP_DEFLATED
            wheel.writestr(entry, data)
            digest = base64.urlsafe_b64encode(hashlib.sha256(data).digest()).rstrip(b"=").decode()
            record.append(f"{path},sha256={digest},{len(data)}\n")

        for file in files_in(built / "dtss"):
            add(file.relative_to(built).as_posix(), file.read_bytes(), file.stat().st_mode & 0o777)
        add(f"{info}/METADATA", metadata())
        add(f"{info}/WHEEL", WHEEL.format(tag=tag).encode())
        add(f"{info}/entry_points.txt", ENTRY_POINTS.encode())
        add(f"{info}/LICENSE", (find_root() / "LICENSE").read_bytes())
        wheel.writestr(f"{info}/RECORD", "".join(record) + f"{info}/RECORD,,\n")
    return name


def build_wheel(wheel_directory: str, config_settings: object = None, metadata_directory: object = None) -> str:
    root = find_root()
    try:
        # The variable CI would turn warnings into errors, and a user's CI may have a newer compiler.
        subprocess.run(["make", "-s", "-j2", "python", "WERROR="], cwd=root, check=True)
    except FileNotFoundError:
        raise SystemExit(f"make was not found; {NEEDED}") from None
    except subprocess.CalledProcessError:
        raise SystemExit(f"the build failed, see the output above; {NEEDED}") from None
    with tempfile.TemporaryDirectory() as copy:  # The files in build/ keep their debugging information.
        package = shutil.copytree(root / "build/python/dtss", Path(copy) / "dtss")
        if (package / "libhub.so").read_bytes().startswith(b"\x7fELF"):  # The linker of macOS omits it already.
            subprocess.run(["strip", "--strip-unneeded", *package.glob("*.so"), *package.glob("dtss*")], check=True)
        return pack_wheel(Path(copy), wheel_directory)


def build_sdist(sdist_directory: str, config_settings: object = None) -> str:
    root, name = find_root(), f"dtss-{find_version()}"
    project = Path(__file__).with_name("pyproject.toml").read_bytes().replace(b'["."]', b'["examples/python"]')
    with tarfile.open(Path(sdist_directory) / f"{name}.tar.gz", "w:gz") as archive:
        def add(path: str, data: bytes, source: Path) -> None:
            entry = tarfile.TarInfo(f"{name}/{path}")
            entry.size, entry.mtime = len(data), int(source.stat().st_mtime)
            entry.mode = 0o755 if source.stat().st_mode & 0o100 else 0o644
            archive.addfile(entry, io.BytesIO(data))

        add("PKG-INFO", metadata(), Path(__file__))
        add("pyproject.toml", project, Path(__file__))
        for source in SOURCES:
            for file in files_in(root / source):
                add(file.relative_to(root).as_posix(), file.read_bytes(), file)
    return f"{name}.tar.gz"
