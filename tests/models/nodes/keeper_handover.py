"""Admission of one replica while the keeper changes from node to node.

The verdicts follow JudgeLife and Admitter::OnKnown, and the replica follows Replica::OnAdmit. The
other two replicas of the group are assumed to take part, so an amnesiac is told at once. Keepers
never stop, so an old keeper may resume at any time. An Admit may be delayed, repeated or lost. A
write to the regional store may time out and take effect later.

The directory is rolled back at most once, to a copy that docs/internals/queue_repair.md promises
to detect:
one from before the last start that took part, or one below a watermark that was stored.
"""

from collections.abc import Iterator
from dataclasses import dataclass
from typing import NamedTuple

from checker import Model, put

OFFERED, ADMITTED, AMNESIAC = "offered", "admitted", "amnesiac"


class Life(NamedTuple):
    number: int
    process: int  # Stands for the random part of a start id.


NO_LIFE = Life(0, 0)


class Directory(NamedTuple):
    life: Life
    record: int


class Lives(NamedTuple):
    admitted: Life
    offered: Life
    mark: int


class Replica(NamedTuple):
    """The state of the replica's process, which is also the content of a LifeAnswer."""

    directory: Directory
    proposed: Life
    admitted: bool


class Keeper(NamedTuple):
    lives: Lives | None = None  # Its copy of the lives, or None before it has set its token.
    stored: bool = True  # Its last write succeeded.
    answer: Replica | None = None  # A LifeAnswer that it has not judged yet.


class State(NamedTuple):
    token: int  # Keeper k has token k.
    row: Lives
    keepers: tuple[Keeper, ...]
    replica: Replica
    copies: frozenset[Directory]
    admits: frozenset[tuple[str, Life]] = frozenset()
    late_write: tuple[int, Lives] | None = None  # A write that timed out, with its token.
    timeouts: int = 0
    took_part: int = 1  # The last process that took part.
    highest_mark: int = 0
    rolled_back: bool = False
    condemned: bool = False  # A keeper has told the current process to give up its directory.


def judge(known: Lives, answer: Replica) -> tuple[Lives, str | None]:
    """Returns the lives to store and the Admit to send, if any."""
    life, record = answer.directory
    if life not in (known.admitted, known.offered):
        store_is_older = life.number > max(known.admitted.number, known.offered.number)
        return known, None if store_is_older else AMNESIAC
    if record < known.mark:
        return known, AMNESIAC
    if answer.admitted:
        return Lives(life, NO_LIFE, record), None
    if life == answer.proposed:
        return Lives(life, NO_LIFE, record), ADMITTED
    return Lives(life, answer.proposed, record), OFFERED


@dataclass
class KeeperHandover(Model[State]):
    keepers: int
    restarts: int
    records: int
    timeouts: int

    NEEDED = {
        "load_with_token": "A keeper's lives are those of the row into which it set its token.",
        "ask_after_token": "A keeper judges only responses to requests sent after its token.",
        "write_needs_token": "Every write requires the keeper's own token.",
        "write_needs_revision": "Every write also requires the revision that the keeper read.",
        "store_before_admit": "Admit(offered) and Admit(admitted) wait until the lives are stored.",
        "write_before_amnesiac": "Admit(amnesiac) follows a write made after the response.",
        "admit_names_life": "A replica obeys only an Admit that names its proposed life.",
    }
    REDUNDANT = {
        "only_over_lower": "A keeper sets its token only over a lower one.",
        "rewrite_if_unchanged": "Offers and admissions need a new write even if already stored.",
    }

    def initial(self) -> State:
        life = Life(1, 1)
        row = Lives(life, NO_LIFE, 0)
        directory = Directory(life, 0)
        keepers = (Keeper(row),) + (Keeper(),) * (self.keepers - 1)
        return State(0, row, keepers, Replica(directory, life, True), frozenset([directory]))

    def steps(self, state: State) -> Iterator[tuple[str, State]]:
        yield from self.replica_steps(state)
        for token in range(self.keepers):
            for step, after in self.keeper_steps(state, token):
                yield f"keeper {token} {step}", after
        if state.late_write is not None:
            token, lives = state.late_write
            if token == state.token or not self.rule("write_needs_token"):
                yield "the write that timed out takes effect", self.written(
                    state, lives)._replace(late_write=None)

    def written(self, state: State, lives: Lives) -> State:
        late_write = None if self.rule("write_needs_revision") else state.late_write
        return state._replace(row=lives, late_write=late_write,
                              highest_mark=max(state.highest_mark, lives.mark))

    def keeper_steps(self, state: State, token: int) -> Iterator[tuple[str, State]]:
        def becomes(after: Keeper) -> State:
            return state._replace(keepers=put(state.keepers, token, after))

        keeper = state.keepers[token]
        if keeper.answer is None and (keeper.lives is not None or not self.rule("ask_after_token")):
            yield "gets a LifeAnswer", becomes(keeper._replace(answer=state.replica))
        if keeper.lives is None:
            if token > state.token or not self.rule("only_over_lower"):
                lives = state.row if self.rule("load_with_token") else self.initial().row
                yield "sets its token", self.written(
                    becomes(keeper._replace(lives=lives)), state.row)._replace(token=token)
            return
        if keeper.answer is None:
            return
        lives, admit = judge(keeper.lives, keeper.answer)
        proposed = keeper.answer.proposed
        sends = f" and sends Admit({admit})" if admit else ""
        if admit == AMNESIAC:
            skips_write = not self.rule("write_before_amnesiac")
        else:
            skips_write = not self.rule("store_before_admit") or (
                keeper.stored and lives == keeper.lives and not self.rule("rewrite_if_unchanged"))
        if admit and skips_write:
            after = becomes(Keeper(lives, keeper.stored and lives == keeper.lives))
            yield f"judges without a write{sends}", self.sent(after, admit, proposed)
        if token == state.token or not self.rule("write_needs_token"):
            after = self.written(becomes(Keeper(lives)), lives)
            yield f"judges, writes{sends}", self.sent(after, admit, proposed)
            if state.timeouts < self.timeouts:
                yield "judges, and its write times out", becomes(Keeper(lives, False))._replace(
                    late_write=(token, lives), timeouts=state.timeouts + 1)
        else:
            yield "judges, and its write fails", becomes(keeper._replace(answer=None))

    def sent(self, state: State, admit: str | None, life: Life) -> State:
        if admit is None or (life != state.replica.proposed and self.rule("admit_names_life")):
            return state
        if admit == AMNESIAC:
            return state._replace(condemned=True)
        return state._replace(admits=state.admits | {(admit, life)})

    def replica_steps(self, state: State) -> Iterator[tuple[str, State]]:
        def holds(directory: Directory) -> State:
            return state._replace(replica=replica._replace(directory=directory),
                                  copies=state.copies | {directory})

        replica = state.replica
        life, record = replica.directory
        if replica.admitted and record < self.records:
            yield "the replica logs a record", holds(Directory(life, record + 1))
        for admit, _ in sorted(state.admits):
            if admit == OFFERED and life != replica.proposed:
                yield "the replica stores its new life", holds(Directory(replica.proposed, record))
            if admit == ADMITTED and life == replica.proposed and not replica.admitted:
                yield "the replica takes part", state._replace(
                    replica=replica._replace(admitted=True), took_part=life.process)
        if replica.proposed.process > self.restarts:
            return
        yield "the replica restarts", self.started(state, replica.directory)
        for copy in [] if state.rolled_back else sorted(state.copies):
            if copy.life.process < state.took_part or copy.record < state.highest_mark:
                yield (f"the replica restarts from a copy of start {copy.life.process} with "
                       f"{copy.record} records",
                       self.started(state, copy)._replace(rolled_back=True))

    def started(self, state: State, directory: Directory) -> State:
        proposed = Life(directory.life.number + 1, state.replica.proposed.process + 1)
        return state._replace(
            replica=Replica(directory, proposed, False), condemned=False,
            admits=frozenset() if self.rule("admit_names_life") else state.admits)

    def violation(self, state: State) -> str | None:
        if state.rolled_back and state.replica.admitted:
            return "a rolled-back replica takes part"
        if state.condemned and not state.rolled_back:
            return "a healthy replica is told to give up its directory"
        return None

    def is_goal(self, state: State) -> bool:
        return state.token == self.keepers - 1 and state.took_part > 1 and state.condemned


CONFIGURATIONS = [
    KeeperHandover(keepers=2, restarts=2, records=1, timeouts=1),
    KeeperHandover(keepers=3, restarts=2, records=1, timeouts=0),
    KeeperHandover(keepers=2, restarts=3, records=1, timeouts=1),
]
