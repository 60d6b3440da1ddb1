"""Relay streams and the failover freeze, in one surviving region.

Each shard relays one stream of one foreign region, and an attempt may or may not name that region.
A relay stream is a committed log and an uncommitted tail, of which a promotion keeps any prefix.
A deposed primary can commit nothing, so its appends are left out.

A node's store is determined by the prefixes of the logs that it has applied. The model therefore
keeps no state for followers: whenever a node acts, it may be at any prefix of each log. This covers
any number of nodes, crashes that lose unflushed state, deposed leaders and delayed responses. A
primary may see any view that the global store ever held.
"""

from collections.abc import Iterator
from dataclasses import dataclass
from itertools import product
from typing import NamedTuple

from checker import Model, put

ASKING, FILLING, ENDED = "asking", "filling", "ended"
TAIL_MAX = 2


class View(NamedTuple):
    attempt: int
    phase: str
    names_region: bool = False  # The current attempt declares the foreign region dead.
    dead: bool = False  # A committed failover declares the foreign region dead.
    cuts: tuple[int, ...] = ()

    def __str__(self) -> str:
        phase = self.phase if self.phase != ENDED else "committed" if self.dead else "aborted"
        return f"view ({self.attempt}, {phase})" if self.attempt else "the initial view"


class Record(NamedTuple):
    is_view: bool
    number: int  # An index into State.views, or the position of a foreign entry.


class Shard(NamedTuple):
    log: tuple[Record, ...] = ()
    tail: tuple[Record, ...] = ()
    # The remaining fields are the primary's memory.
    view: int = 0
    recorded: int = 0  # The last view in the relay stream, as far as the primary knows.
    position: int = 0  # The last foreign entry in the relay stream, as far as the primary knows.
    pulling: bool = True
    fetching: int = 0  # The limit of an outstanding fetch, if responses are not checked again.


class State(NamedTuple):
    views: tuple[View, ...]  # The history of the global store. Its order is the order of views.
    shards: tuple[Shard, ...]
    applied: tuple[int, ...]  # For each shard, the highest entry that any node ever applied.
    learned_early: bool = False


def position_of(records: tuple[Record, ...]) -> int:
    return max((record.number for record in records if not record.is_view), default=0)


def view_of(records: tuple[Record, ...]) -> int:
    return next((record.number for record in reversed(records) if record.is_view), 0)


def prefixes(records: tuple[Record, ...]) -> list[tuple[Record, ...]]:
    return [records[:length] for length in range(len(records) + 1)]


@dataclass
class RelayFreeze(Model[State]):
    shards: int
    entries: int
    attempts: int

    NEEDED = {
        "apply_committed": "A node applies only committed relay records.",
        "apply_to_open": "A promoted primary applies the relay stream up to its Open first.",
        "inherit_freeze": "A promoted primary does not pull if the recorded view forbids it.",
        "store_view": "Each shard's recorded view is stored with its relay position.",
        "view_is_maximum": "A node's view is the maximum of all views that it has seen.",
        "stop_before_view": "A primary stops pulling, and drops late responses, before the view.",
        "next_attempt_holds": "Pulling does not resume under another attempt against the region.",
        "dead_by_view": "Pulling does not resume if the view says dead, even if not yet learned.",
        "fill_to_cut": "A primary appends fetched entries only up to the cut.",
        "recheck_fetch": "A fetched entry is checked against the view when it is appended.",
        "answer_same_attempt": "The leader answers only for the attempt in the recorded views.",
        "answer_every_shard": "The leader waits for the view in every shard's relay stream.",
        "answer_committed": "The leader waits until the view is committed.",
        "answer_applied": "The leader has applied everything before the view.",
        "confirm_at_cuts": "The leader confirms only when it has applied up to the cuts.",
        "learn_at_cuts": "A node learns a failover only when it has applied up to the cuts.",
    }
    REDUNDANT = {
        "append_only_newer": "A primary appends its view only if it is newer than the recorded.",
        "append_before_resume": "A primary appends the view before it resumes pulling.",
    }

    def initial(self) -> State:
        return State((View(0, ENDED),), (Shard(),) * self.shards, (0,) * self.shards)

    def steps(self, state: State) -> Iterator[tuple[str, State]]:
        yield from self.global_steps(state)
        for index, shard in enumerate(state.shards):
            for step, after in self.shard_steps(state.views, index, shard):
                visible = after.log if self.rule("apply_committed") else after.log + after.tail
                applied = put(state.applied, index, max(state.applied[index], position_of(visible)))
                yield f"shard {index}: {step}", State(
                    state.views, put(state.shards, index, after), applied, state.learned_early)

    def global_steps(self, state: State) -> Iterator[tuple[str, State]]:
        def then(view: View) -> State:
            return state._replace(views=state.views + (view,))

        now = state.views[-1]
        if now.dead:
            if any(now.cuts) and not self.rule("learn_at_cuts"):
                yield "a lagging node learns the failover", state._replace(learned_early=True)
        elif now.phase == ENDED:
            attempt = now.attempt + 1
            if attempt <= self.attempts:
                yield f"attempt {attempt} begins", then(View(attempt, ASKING, True))
            if 1 < attempt < self.attempts:
                yield f"attempt {attempt} begins for another region", then(View(attempt, ASKING))
        else:
            yield f"attempt {now.attempt} is aborted", then(View(now.attempt, ENDED))
            if now.phase == ASKING and now.names_region:
                answers = [self.answers(state, index) for index in range(self.shards)]
                # Another surviving region may have reported any higher position.
                for cuts in product(*(range(min(positions, default=self.entries + 1),
                                            self.entries + 1) for positions in answers)):
                    yield (f"a leader answers, and the cuts become {list(cuts)}",
                           then(now._replace(phase=FILLING, cuts=cuts)))
            elif now.phase == FILLING and (not self.rule("confirm_at_cuts") or all(
                    applied >= cut for applied, cut in zip(state.applied, now.cuts))):
                yield ("a leader confirms, and the failover commits",
                       then(View(now.attempt, ENDED, dead=True, cuts=now.cuts)))

    def answers(self, state: State, index: int) -> list[int]:
        """Returns the positions that some leader could report for the shard."""
        shard = state.shards[index]
        positions = []
        for read in prefixes(shard.log + (() if self.rule("answer_committed") else shard.tail)):
            view = state.views[view_of(read)]
            frozen = view.names_region and (view.attempt == state.views[-1].attempt
                                            or not self.rule("answer_same_attempt"))
            if frozen or (index > 0 and not self.rule("answer_every_shard")):
                positions.append(position_of(read) if self.rule("answer_applied") else 0)
        return positions

    def shard_steps(self, views: tuple[View, ...], index: int,
                    shard: Shard) -> Iterator[tuple[str, Shard]]:
        if shard.tail:
            yield "a record commits", Shard(shard.log + shard.tail[:1], shard.tail[1:], *shard[2:])
        yield from self.promotions(views, shard)
        for seen in range(shard.view + 1 if self.rule("view_is_maximum") else 0, len(views)):
            yield f"the primary sees {views[seen]}", shard._replace(view=seen)
        view = views[shard.view]
        if not shard.pulling and self.may_resume(views, shard):
            yield "the primary resumes pulling", shard._replace(pulling=True)
        if len(shard.tail) == TAIL_MAX:
            return
        if shard.view > shard.recorded or (shard.view < shard.recorded
                                           and not self.rule("append_only_newer")):
            stops = (view.names_region or view.dead) and self.rule("stop_before_view")
            yield f"the primary appends {view}", shard._replace(
                tail=shard.tail + (Record(True, shard.view),), recorded=shard.view,
                pulling=shard.pulling and not stops)
        limit = shard.fetching
        if view.phase == FILLING:
            limit = view.cuts[index] if self.rule("fill_to_cut") else self.entries
            if not self.rule("recheck_fetch"):
                yield "the primary sends a fetch", shard._replace(fetching=limit)
        entry = shard.position + 1
        if entry <= (self.entries if shard.pulling else limit):
            yield (f"the primary appends {'pulled' if shard.pulling else 'fetched'} entry {entry}",
                   shard._replace(tail=shard.tail + (Record(False, entry),), position=entry))

    def may_resume(self, views: tuple[View, ...], shard: Shard) -> bool:
        view = views[shard.recorded if self.rule("append_before_resume") else shard.view]
        if view.dead:
            return any(view.cuts) and not self.rule("dead_by_view")
        if view.names_region:
            return view.attempt > 1 and not self.rule("next_attempt_holds")
        return True

    def promotions(self, views: tuple[View, ...], shard: Shard) -> Iterator[tuple[str, Shard]]:
        for kept in prefixes(shard.tail):
            log = shard.log + kept
            for read in [log] if self.rule("apply_to_open") else prefixes(log):
                # A node that restarts after the view record has the view only if it stored it.
                recorded = view_of(read) if self.rule("store_view") else 0
                frozen = views[recorded].names_region or views[recorded].dead
                yield (f"a node is promoted, keeps {len(kept)} uncommitted records and knows "
                       f"{views[recorded]}",
                       Shard(log, (), recorded, recorded, position_of(read),
                             pulling=not (frozen and self.rule("inherit_freeze"))))

    def violation(self, state: State) -> str | None:
        if state.learned_early:
            return "a node acts on a failover before it has applied up to the cut"
        now = state.views[-1]
        for index, shard in enumerate(state.shards):
            held = {record.number for record in shard.log + shard.tail if not record.is_view}
            if not held.issuperset(range(1, state.applied[index] + 1)):
                return "an applied entry is not in the relay stream"
            if now.dead and state.applied[index] > now.cuts[index]:
                return "a node applies beyond the cut"
            if now.dead and position_of(shard.log) < now.cuts[index]:
                return "a node cannot reach the cut from the relay stream"
        return None

    def is_goal(self, state: State) -> bool:
        now = state.views[-1]
        return now.dead and now.attempt == self.attempts and min(now.cuts) == self.entries


CONFIGURATIONS = [
    RelayFreeze(shards=1, entries=2, attempts=2),
    RelayFreeze(shards=2, entries=1, attempts=1),
    RelayFreeze(shards=1, entries=1, attempts=3),
]
