"""The read index, at the level of individual replicas.

Writer 0 is the first primary. Later writers take grants at any time, fence replicas one by one,
commit their Open and at once acknowledge a write. Any writer may serve the one read, whether or not
it has been deposed. A replica's response is judged by its state when it responded, and the read may
be released at any later time, which covers delayed responses.

The replicas of a group are interchangeable, so a group is kept sorted. A rolled-back replica is
always detected and never admitted; keeper_handover.py checks that.
"""

from collections.abc import Iterator
from dataclasses import dataclass
from typing import NamedTuple

from checker import Model, put

# The stages of the grant record: group 1 is added, group 0 drains, and group 0 is retired.
FIRST, ADDED, DRAINING, RETIRED = range(4)
CHANGES = ("group 1 is added", "group 0 drains", "group 0 is retired")
LISTED = ((0,), (0, 1), (0, 1), (1,))
ACTIVE = ((0,), (0, 1), (1,), (1,))


class Disk(NamedTuple):
    promised: int = 0
    admitted: bool = True
    recovering: bool = False
    fenced_for: int = 0  # A bit for each recovering writer that has this disk's fence response.
    counted: bool = False  # The read's round has counted this disk.


# A slot holds its original disk, whose process may go on running, and then its replacement.
Slot = tuple[Disk, ...]
Group = tuple[Slot, ...]


class Writer(NamedTuple):
    epoch: int
    stage: int
    names_new_disk: bool
    opened: bool


class Read(NamedTuple):
    writer: int  # The writer whose epoch and grant the round uses.
    arrived: bool
    stale: bool = False
    released: bool = False


class State(NamedTuple):
    groups: tuple[Group, ...]
    writers: tuple[Writer, ...]
    stage: int = FIRST
    counter: int = 1
    restore_epoch: int = 0  # Nonzero once the grant record names the replacement disk.
    failed: bool = False
    read: Read | None = None


def named(slot: Slot, writer: Writer) -> int:
    """Returns which disk of the slot the writer's grant names."""
    return len(slot) - 1 if writer.names_new_disk else 0


def takes_part(disk: Disk) -> bool:
    return disk.admitted and not disk.recovering


def with_slot(state: State, group: int, index: int, slot: Slot) -> State:
    after = tuple(sorted(put(state.groups[group], index, slot)))
    return State(put(state.groups, group, after), *state[1:])


def with_disk(state: State, group: int, index: int, which: int, disk: Disk) -> State:
    return with_slot(state, group, index, put(state.groups[group][index], which, disk))


def forget(groups: tuple[Group, ...], fence_bits: int, counts: bool) -> tuple[Group, ...]:
    """Clears the given fence responses and, if `counts` is set, the responses to the round."""
    return tuple(tuple(sorted(
        tuple(Disk(*disk[:3], disk.fenced_for & ~fence_bits, disk.counted and not counts)
              for disk in slot) for slot in group)) for group in groups)


@dataclass
class ReadIndex(Model[State]):
    writers: int
    last_stage: int
    disk_fault: bool

    NEEDED = {
        "open_applied": "A primary computes responses only after it has applied its Open.",
        "fresh_round": "Only responses to a round begun after the request arrived count.",
        "compare_promise": "A response counts only if its promise is at most the primary's epoch.",
        "round_keeps_epoch": "A response is discarded if the primary's epoch changes.",
        "two_replicas": "Two replicas must respond.",
        "one_group": "Both replicas belong to one group.",
        "active_group": "That group is active in the primary's grant.",
        "admitted_only": "Only admitted replicas count.",
        "granted_disks": "Only the disk ids in the grant count.",
    }
    REDUNDANT = {
        "not_recovering": "A recovering replica does not count.",
    }

    def initial(self) -> State:
        groups = (((Disk(promised=1),),) * 3, ((Disk(),),) * 3)
        return State(groups[:2 if self.last_stage else 1], (Writer(1, FIRST, False, True),))

    def steps(self, state: State) -> Iterator[tuple[str, State]]:
        if state.read is not None and state.read.released:
            return
        yield from self.read_steps(state)
        if state.read is not None and state.read.arrived and not state.read.stale:
            return  # No later step can make this response stale.
        yield from self.record_steps(state)
        for index, writer in enumerate(state.writers):
            if not writer.opened:
                yield from self.recovery_steps(state, index)
        if self.disk_fault:
            yield from self.disk_steps(state)

    def record_steps(self, state: State) -> Iterator[tuple[str, State]]:
        if len(state.writers) < self.writers:
            writer = Writer(state.counter + 1, state.stage, state.restore_epoch > 0, False)
            yield f"a node takes grant {writer.epoch}", state._replace(
                writers=state.writers + (writer,), counter=writer.epoch)
        if state.stage < self.last_stage and (state.stage != DRAINING or any(
                writer.opened and writer.stage == DRAINING for writer in state.writers)):
            yield CHANGES[state.stage], state._replace(stage=state.stage + 1)

    def recovery_steps(self, state: State, number: int) -> Iterator[tuple[str, State]]:
        writer, bit = state.writers[number], 1 << number
        fenced_all, can_append = True, False
        for group in LISTED[writer.stage]:
            responses = accepting = 0
            for index, slot in enumerate(state.groups[group]):
                which = named(slot, writer)
                disk = slot[which]
                responses += bool(disk.fenced_for & bit)
                accepting += takes_part(disk) and disk.promised == writer.epoch
                if takes_part(disk) and disk.promised < writer.epoch:
                    after = disk._replace(promised=writer.epoch, fenced_for=disk.fenced_for | bit)
                    yield (f"writer {writer.epoch} fences a replica of group {group}",
                           with_disk(state, group, index, which, after))
            fenced_all &= responses >= 2
            can_append |= accepting >= 2 and group in ACTIVE[writer.stage]
        if fenced_all and can_append:
            yield f"writer {writer.epoch} opens and acknowledges a write", state._replace(
                groups=forget(state.groups, bit, counts=False),
                writers=put(state.writers, number, writer._replace(opened=True)))

    def disk_steps(self, state: State) -> Iterator[tuple[str, State]]:
        for index, slot in enumerate(state.groups[0]):
            disk = slot[-1]
            if not state.failed:
                failed = state._replace(failed=True)
                new = Disk(recovering=True)
                yield "a replica gets a new disk", with_slot(failed, 0, index, (disk, new))
                old = disk._replace(promised=0, admitted=False)
                yield "a replica is rolled back", with_slot(failed, 0, index, (old, new))
            elif not disk.recovering:
                if disk.promised < state.restore_epoch:
                    yield "Recover reaches a replica", with_disk(
                        state, 0, index, 0, disk._replace(promised=state.restore_epoch))
            elif not state.restore_epoch:
                yield "the keeper records the new disk", state._replace(
                    counter=state.counter + 1, restore_epoch=state.counter + 1)
            elif all(other[0].promised >= state.restore_epoch
                     for other in state.groups[0] if len(other) == 1):
                yield "the new disk is restored", with_disk(
                    state, 0, index, 1,
                    disk._replace(promised=state.restore_epoch, recovering=False))

    def read_steps(self, state: State) -> Iterator[tuple[str, State]]:
        read = state.read
        if read is None:
            for number, writer in enumerate(state.writers):
                if writer.opened or not self.rule("open_applied"):
                    yield self.arrival(state, number)
                    if not self.rule("fresh_round"):
                        yield f"writer {writer.epoch} begins a round", state._replace(
                            read=Read(number, arrived=False))
            return
        if not read.arrived:
            yield self.arrival(state, read.writer)
        if not self.rule("round_keeps_epoch"):
            for number in range(read.writer + 1, len(state.writers)):
                if not state.writers[number].opened:
                    yield (f"the reading node becomes writer {state.writers[number].epoch} and "
                           "keeps the waiting response", state._replace(
                               groups=forget(state.groups, 0, counts=True),
                               read=read._replace(writer=number)))
        writer = state.writers[read.writer]
        counts = []
        for group in (ACTIVE if self.rule("active_group") else LISTED)[writer.stage]:
            counts.append(sum(any(disk.counted for disk in slot) for slot in state.groups[group]))
            for index, slot in enumerate(state.groups[group]):
                for which, disk in enumerate(slot):
                    if not disk.counted and self.counts(writer, slot, which):
                        yield (f"a replica of group {group} responds with promise {disk.promised}",
                               with_disk(state, group, index, which, disk._replace(counted=True)))
        count = max(counts) if self.rule("one_group") else sum(counts)
        serves = writer.opened or not self.rule("open_applied")
        if read.arrived and serves and count >= (2 if self.rule("two_replicas") else 1):
            yield "the response is released", state._replace(read=read._replace(released=True))

    def arrival(self, state: State, number: int) -> tuple[str, State]:
        writer = state.writers[number]
        stale = not writer.opened or any(later.opened for later in state.writers[number + 1:])
        return (f"a read arrives at writer {writer.epoch}, which computes the response",
                state._replace(read=Read(number, True, stale)))

    def counts(self, writer: Writer, slot: Slot, which: int) -> bool:
        disk = slot[which]
        return ((disk.promised <= writer.epoch or not self.rule("compare_promise"))
                and (disk.admitted or not self.rule("admitted_only"))
                and (not disk.recovering or not self.rule("not_recovering"))
                and (which == named(slot, writer) or not self.rule("granted_disks")))

    def violation(self, state: State) -> str | None:
        if state.read is not None and state.read.released and state.read.stale:
            return "a released read misses an acknowledged write"
        return None

    def is_goal(self, state: State) -> bool:
        if state.read is None or not state.read.released:
            return False
        writer = state.writers[state.read.writer]
        return (state.stage == self.last_stage and writer.opened and writer.epoch > 1
                and writer.names_new_disk == self.disk_fault)


CONFIGURATIONS = [
    ReadIndex(writers=3, last_stage=FIRST, disk_fault=True),
    ReadIndex(writers=3, last_stage=RETIRED, disk_fault=False),
    ReadIndex(writers=2, last_stage=RETIRED, disk_fault=True),
]
