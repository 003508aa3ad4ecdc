# SPDX-License-Identifier: MIT
"""Types that only annotations use."""
import sys
from datetime import timedelta
from typing import TYPE_CHECKING, Any, Callable, Mapping, Protocol, Tuple, Type, TypeVar, Union

if sys.version_info >= (3, 10):
    from typing import ParamSpec
    P = ParamSpec("P")
elif TYPE_CHECKING:
    from typing_extensions import ParamSpec
    P = ParamSpec("P")
else:
    P = TypeVar("P")
R = TypeVar("R")
T = TypeVar("T")
T1 = TypeVar("T1")
T2 = TypeVar("T2")
T3 = TypeVar("T3")
T4 = TypeVar("T4")
T5 = TypeVar("T5")
A1 = TypeVar("A1", contravariant=True)
A2 = TypeVar("A2", contravariant=True)
A3 = TypeVar("A3", contravariant=True)
A4 = TypeVar("A4", contravariant=True)
A5 = TypeVar("A5", contravariant=True)
Duration = Union[float, timedelta]
Exceptions = Union[Type[BaseException], Tuple[Type[BaseException], ...]]
Given = Union[T1, Callable[..., Any]]  # an option's value, or a function that computes it from the task's arguments
Keyed = Given[Union[T1, Mapping[str, T1], None]]
# The calls of submit_many() with 6 to 9 arguments, which are not checked.
LongCall = Union[Tuple[Any, Any, Any, Any, Any, Any], Tuple[Any, Any, Any, Any, Any, Any, Any],
                 Tuple[Any, Any, Any, Any, Any, Any, Any, Any], Tuple[Any, Any, Any, Any, Any, Any, Any, Any, Any]]


class Takes0(Protocol):
    def __call__(self) -> Any: ...

class Takes1(Protocol[A1]):
    def __call__(self, a1: A1, /) -> Any: ...

class Takes2(Protocol[A1, A2]):
    def __call__(self, a1: A1, a2: A2, /) -> Any: ...

class Takes3(Protocol[A1, A2, A3]):
    def __call__(self, a1: A1, a2: A2, a3: A3, /) -> Any: ...

class Takes4(Protocol[A1, A2, A3, A4]):
    def __call__(self, a1: A1, a2: A2, a3: A3, a4: A4, /) -> Any: ...

class Takes5(Protocol[A1, A2, A3, A4, A5]):
    def __call__(self, a1: A1, a2: A2, a3: A3, a4: A4, a5: A5, /) -> Any: ...
