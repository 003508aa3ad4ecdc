# SPDX-License-Identifier: MIT
"""What ctypes makes of the declarations is what the compiler makes of the headers."""
import ctypes
import subprocess
from pathlib import Path

from dtss import _declared

ROOT = Path(__file__).resolve().parents[3]


def test_structs_have_the_layout_of_c(tmp_path):
    lines, expected = [], []
    for name, struct in vars(_declared).items():
        if isinstance(struct, type) and issubclass(struct, ctypes.Structure) and hasattr(struct, "_fields_"):
            lines.append(f'printf("{name} %zu\\n", sizeof(struct {name}));')
            expected.append(f"{name} {ctypes.sizeof(struct)}")
            for field, *_ in struct._fields_:
                place = f"offsetof(struct {name}, {field}), sizeof(((struct {name} *)0)->{field})"
                lines.append(f'printf("{name}.{field} %zu %zu\\n", {place});')
                expected.append(f"{name}.{field} {getattr(struct, field).offset} {getattr(struct, field).size}")
    (tmp_path / "layout.c").write_text('#include <stdio.h>\n#include "hub.h"\nint main(void) {%s}' % "\n".join(lines))
    subprocess.run(["cc", "-I", ROOT / "include", "-I", ROOT / "lib/runtime", "layout.c", "-o", "layout"],
                   cwd=tmp_path, check=True)
    said = subprocess.run([tmp_path / "layout"], stdout=subprocess.PIPE, text=True, check=True).stdout
    assert said.splitlines() == expected and len(expected) > 100
