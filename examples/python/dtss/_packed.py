# SPDX-License-Identifier: MIT
r"""
Packs and unpacks the values that stored formats carry in white space, which other readers of JSON ignore, or in tags.

    payload      JSON [TRAILER]
    result       JSON [[TRAILER] [STAMP...] MARK]   or, if no reader can restore it,   "\xff" TEXT MARK
    step value   ["\t"] ["\n" [TRAILER] [STAMP...]] JSON [DIGEST DIGEST]

A TRAILER lists the unset fields of models. Between two "\r", it has one character for each object member in document
order: a tab if the member is unset, and otherwise a space. Idempotency keys compare payloads, so the trailer of a
payload moves to a header if it fits. A MARK is a value of Form. StepValue explains the parts of a step value.
A STAMP is "\n", a space or tab for each of the 48 bits of a stamp of _order.py, and "\r".
"""
from __future__ import annotations

import base64
import enum
import hashlib
import json
import re
import zlib
from typing import Any, Iterable, Iterator, List, NamedTuple, Optional, Tuple

from ._json import Number, Unset
from ._models import pairs

HEADER_MAX = 512
_LOST = b"\xff"
_TRAILER = re.compile(rb"\r([ \t]+)\r")
_STAMP, _SWAP_BITS = re.compile(rb"\n([ \t]{48})\r"), bytes.maketrans(b"01 \t", b" \t01")
_BASE64 = re.compile(rb'(?<!\\)"((?:[A-Za-z0-9+/=]{4})+)"')
_BLANKS, _DIGEST_LEN = b" \t\r\n", 16  # Each blank of a digest holds two bits.
_AS_BLANKS = bytes(_BLANKS[byte % len(_BLANKS)] for byte in range(256))


class Form(enum.Enum):
    """How a stored result relates to the value that the function has returned."""

    PLAIN = b""  # It is that value, or another program has stored it.
    CONVERTED = b" \t"  # The return annotation restores the value.
    INEXACT = b"\t \t"  # The value was converted, but the return annotation does not restore it.


def form_of(result: bytes) -> Form:
    if not result.endswith(Form.CONVERTED.value):
        return Form.PLAIN
    return Form.INEXACT if result.endswith(Form.INEXACT.value) else Form.CONVERTED


def lost_result(reason: str, limit: int) -> bytes:
    """Return what stands for a result that cannot be restored. It is not UTF-8, so that no reader takes it as a str."""
    return (_LOST + reason.encode(errors="replace"))[:limit - len(Form.INEXACT.value)] + Form.INEXACT.value


def why_lost(result: bytes) -> str:
    """Return the first line of the reason that was passed to lost_result(), or "" for any other result."""
    is_lost = result.startswith(_LOST) and form_of(result) is Form.INEXACT
    return result[len(_LOST):].decode(errors="replace").partition("\n")[0].rstrip() if is_lost else ""


def _flags(data: Any) -> bytes:
    if isinstance(data, dict):
        return b"".join((b"\t" if type(key) is Unset else b" ") + _flags(item) for key, item in data.items())
    return b"".join(map(_flags, data)) if isinstance(data, (list, tuple)) else b""


def suffix_for(data: Any, form: Form = Form.PLAIN, stamps: Iterable[int] = ()) -> bytes:
    """Return the white space that must follow the data's JSON: its trailer, and the stamps and mark of a result."""
    flags = _flags(data).rstrip(b" ")
    blanks = b"".join(f"\n{stamp:048b}\r".encode().translate(_SWAP_BITS) for stamp in stamps)
    return (flags and b"\r" + flags + b"\r") + blanks + form.value


def stamps_in(text: bytes) -> List[int]:
    """Return the stamps of a result, or of the text of a StepValue."""
    return [int(bits.translate(_SWAP_BITS), 2) for bits in _STAMP.findall(text, len(text.rstrip()))]


def detach(payload: bytes) -> Tuple[bytes, str]:
    """Return the payload without its trailer, and the trailer as the value of a header."""
    text = payload.rstrip()
    header = base64.b64encode(zlib.compress(payload[len(text):])).decode() if text != payload else ""
    return (text, header) if len(header) <= HEADER_MAX else (payload, "")


def _with_unset(data: Any, flags: Iterator[str]) -> Any:
    if isinstance(data, dict):
        return {Unset(key) if next(flags, "") == "\t" else key: _with_unset(item, flags) for key, item in data.items()}
    return [_with_unset(item, flags) for item in data] if isinstance(data, list) else data


def loads(text: bytes, header: Optional[str] = None) -> Any:
    """Parse JSON and its trailer, which may be in a header. _convert.decode() removes each Unset and Number."""
    text += zlib.decompress(base64.b64decode(header)) if header else b""
    data, found = json.loads(text, parse_float=Number), _TRAILER.match(text, len(text.rstrip()))
    return _with_unset(data, iter(found[1].decode())) if found else data


def reloaded(data: Any) -> Any:
    """Return the data as a reader gets it from its JSON and trailer."""
    return loads(json.dumps(data).encode() + suffix_for(data))


def key_marks(payload: bytes) -> bytes:
    """Return the white space that makes a unique key depend on the unset fields. The payload has its trailer."""
    return payload[len(payload.rstrip()):] + b"\n"


def mark_text(text: bytes, value: Any, data: Any) -> bytes:
    """Pydantic writes bytes as text. If that looks like Base64, escape its first character, so that Go can tell."""
    found = {part for part, form in pairs(value, data) if type(part) is bytes and part == str(form).encode()}
    if not found:
        return text
    return _BASE64.sub(lambda m: b'"\\u%04x%s"' % (m[1][0], m[1][1:]) if m[1] in found else m[0], text)


class StepValue(NamedTuple):
    text: bytes  # JSON; for loads() if is_typed
    is_transactional: bool  # "\t": the step was part of a Django transaction.
    is_typed: bool  # "\n": the return annotation restores the result.
    arguments: bytes  # The two digests may be cut off at the size limit. data 0.2: there are none.
    full_name: bytes


def unpack_step(value: bytes) -> StepValue:
    is_typed, digests = value.lstrip(b"\t").startswith(b"\n"), value[len(value.rstrip(_BLANKS)):]
    text = value.strip() + value[value.index(b"\n") + 1:-len(value.lstrip())] if is_typed else value
    return StepValue(text, value.startswith(b"\t"), is_typed, digests[:_DIGEST_LEN], digests[_DIGEST_LEN:])


def is_transactional_step(value: bytes) -> bool:
    return value[:1] == b"\t"


def is_plain_step(value: bytes) -> bool:
    """Whether the value starts with its JSON."""
    return value[:1] not in b"\t\n"


def has_digests(value: bytes) -> bool:
    return value[-1:] in _BLANKS and value != b""


def arguments_digest(value: bytes, full_name: bytes) -> Optional[bytes]:
    """Return the digest of the arguments if the value ends with this digest of a full name."""
    return value[-2 * _DIGEST_LEN:-_DIGEST_LEN] if value.endswith(full_name) else None


def typed_step_prefix(data: Any = None, stamps: Iterable[int] = ()) -> bytes:
    """Return the white space that must precede the JSON of a result that the return annotation restores."""
    return b"\n" + suffix_for(data, stamps=stamps)


def transactional_step(value: bytes) -> bytes:
    return b"\t" + value


def step_digest(text: str) -> bytes:
    return hashlib.sha256(text.encode()).digest()[:_DIGEST_LEN].translate(_AS_BLANKS)


def worker_tags(takes: Optional[str], prefetch: Optional[int], preferred: Iterable[int]) -> List[str]:
    """Return the tags for these settings; see lib/codec/packed/tags.c. None takes all tasks, or prefetches "auto"."""
    tags = [f"dtss:takes:{takes}"] if takes else []
    tags += [] if prefetch == 0 else [f"dtss:prefetch:{prefetch or 'auto'}"]
    return tags + [f"dtss:prefers:{job}" for job in preferred]
