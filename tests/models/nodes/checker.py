"""A breadth-first search of every state of a model, which returns a shortest counterexample."""

from abc import ABC, abstractmethod
from collections import deque
from collections.abc import Hashable, Iterator
from dataclasses import dataclass
from typing import ClassVar, Generic, TypeVar

State = TypeVar("State", bound=Hashable)
Item = TypeVar("Item")


def put(items: tuple[Item, ...], index: int, item: Item) -> tuple[Item, ...]:
    """Returns a copy of `items` that has `item` at `index`."""
    return items[:index] + (item,) + items[index + 1:]


@dataclass(frozen=True)
class Result:
    states: int
    violation: str | None  # The invariant that failed, if any.
    trace: list[str]  # The steps from the initial state to the violation.
    reached_goal: bool


class Model(ABC, Generic[State]):
    """One bounded configuration of a protocol, in which rules can be left out."""

    # Leaving out any one of these rules must break an invariant.
    NEEDED: ClassVar[dict[str, str]] = {}
    # Leaving out any one of these rules must break nothing.
    REDUNDANT: ClassVar[dict[str, str]] = {}

    _enabled: dict[str, bool]

    def rule(self, name: str) -> bool:
        """Returns whether the rule applies to this search. Raises KeyError if it is unknown."""
        return self._enabled[name]

    @abstractmethod
    def initial(self) -> State:
        """Returns the state in which the search starts."""

    @abstractmethod
    def steps(self, state: State) -> Iterator[tuple[str, State]]:
        """Yields a description and the resulting state for every possible step."""

    @abstractmethod
    def violation(self, state: State) -> str | None:
        """Describes an invariant that the state breaks, or returns None."""

    @abstractmethod
    def is_goal(self, state: State) -> bool:
        """Returns whether the protocol did its job. This exposes a model that blocks too early."""

    def search(self, without: tuple[str, ...] = ()) -> Result:
        """Visits every reachable state, or stops at the first violation."""
        self._enabled = {name: name not in without for name in self.NEEDED | self.REDUNDANT}
        start = self.initial()
        parents: dict[State, State | None] = {start: None}
        frontier = deque([start])
        reached_goal = False
        while frontier:
            state = frontier.popleft()
            violation = self.violation(state)
            if violation is not None:
                return Result(len(parents), violation, self._trace(parents, state), reached_goal)
            reached_goal = reached_goal or self.is_goal(state)
            for _, after in self.steps(state):
                if after not in parents:
                    parents[after] = state
                    frontier.append(after)
        return Result(len(parents), None, [], reached_goal)

    def _trace(self, parents: dict[State, State | None], state: State) -> list[str]:
        trace = []
        while (parent := parents[state]) is not None:
            trace.append(next(step for step, after in self.steps(parent) if after == state))
            state = parent
        return trace[::-1]
