"""Type variables with defaults, so that `hf.Step`, `hf.Workflow` and the handles are complete annotations."""

from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    # Type checkers bring this module along, so the package does not depend on it.
    from typing_extensions import ParamSpec, TypeVar

    P = ParamSpec("P", default=...)
    T = TypeVar("T", default=Any)
else:
    from typing import ParamSpec, TypeVar

    P, T = ParamSpec("P"), TypeVar("T")
