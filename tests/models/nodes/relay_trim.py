"""Trimming one stream while nodes join, leave, restart and lose a disk.

The stream is a relay stream or one of the region's own. All of its entries are committed, because
nodes apply nothing else. A node's position is what it has flushed, so a crash changes no position.

A node sends a heartbeat after every flush, and heartbeats may be delayed for any time. The primary
that trims has no state: it may hold any version of the node list, and any heartbeats that were sent
with that version or an older one. This covers deposed and restarted primaries. Knowing a
newer list only restricts trimming, so a node learns a list only when it lends a checkpoint.
"""

from collections.abc import Iterator
from dataclasses import dataclass
from typing import NamedTuple

from checker import Model, put

NO_STORE = -1


class Node(NamedTuple):
    flushed: int
    version: int  # The newest node list that the node knows.
    claims: tuple[int, ...]  # For each list version, the highest position sent with it or before.


class State(NamedTuple):
    lists: tuple[frozenset[int], ...]  # The history of the node list.
    nodes: tuple[Node, ...]
    trimmed: int
    elsewhere: int  # The position that all other surviving regions have reported.
    reported: bool = False  # The region has reported a position, so the source may have trimmed.
    lost: int | None = None  # The node that has lost its disk.


@dataclass
class RelayTrim(Model[State]):
    nodes: int
    list_changes: int
    entries: int
    bootstrapped: bool = False  # Entry 1 came in a snapshot and is only in the store of node 0.

    NEEDED = {
        "minimum_of_all": "The trim point is the minimum over all listed nodes.",
        "wait_for_regions": "The trim point also respects the reports of the other regions.",
        "list_in_heartbeat": "A heartbeat carries the list, and its receiver adopts a newer one.",
        "lender_knows_newcomer": "A lender knows a list that contains the newcomer.",
        "lender_is_listed": "That list also contains the lender.",
        "list_is_durable": "A node never returns to an older list, even after a restart.",
        "new_id": "A node that lost its store joins under a new id.",
        "keep_two_stores": "A working node is removed only if two listed nodes have a store.",
        "snapshot_on_two": "A bootstrapped region reports only when two nodes have the snapshot.",
    }
    REDUNDANT = {
        "report_two_flushed": "A report claims a relayed entry only if two nodes have flushed it.",
    }

    def initial(self) -> State:
        start = int(self.bootstrapped)
        claims = (0,) * (self.list_changes + 1)
        nodes = tuple(Node(NO_STORE if self.bootstrapped and index else start, 0, claims)
                      for index in range(self.nodes))
        return State((frozenset(range(self.nodes)),), nodes, start, start)

    def steps(self, state: State) -> Iterator[tuple[str, State]]:
        yield from self.list_steps(state)
        for index, node in enumerate(state.nodes):
            if node.flushed == NO_STORE:
                yield from self.checkpoints(state, index)
            else:
                yield from self.node_steps(state, index)
        if state.elsewhere == state.trimmed < self.entries:
            yield "the other regions advance", state._replace(elsewhere=state.elsewhere + 1)
        if not state.reported and self.may_report(state):
            yield "the leader reports, and the source trims", state._replace(reported=True)
        for version, listed in enumerate(state.lists):
            claims = [state.nodes[index].claims[version if self.rule("list_in_heartbeat") else -1]
                      for index in listed]
            point = min(claims) if self.rule("minimum_of_all") else max(claims)
            if self.rule("wait_for_regions"):
                point = min(point, state.elsewhere)
            if point > state.trimmed:
                yield f"a primary with list {version} trims to {point}", state._replace(
                    trimmed=point)

    def may_report(self, state: State) -> bool:
        flushed = sorted(state.nodes[index].flushed for index in state.lists[-1])
        if self.bootstrapped and flushed[-2] == NO_STORE:
            return flushed[-1] != NO_STORE and not self.rule("snapshot_on_two")
        return flushed[-2 if self.rule("report_two_flushed") else -1] > 0

    def list_steps(self, state: State) -> Iterator[tuple[str, State]]:
        version = len(state.lists)
        if version > self.list_changes:
            return
        listed = state.lists[-1]
        new = len(state.nodes)
        yield f"list {version} adds node {new}", state._replace(
            lists=state.lists + (listed | {new},),
            nodes=state.nodes + (Node(NO_STORE, version, (0,) * (self.list_changes + 1)),))
        for index in sorted(listed) if len(listed) > 2 else []:
            stores = sum(state.nodes[other].flushed != NO_STORE for other in listed - {index})
            if (stores >= 2 or state.nodes[index].flushed == NO_STORE
                    or not self.rule("keep_two_stores")):
                yield f"list {version} removes node {index}", state._replace(
                    lists=state.lists + (listed - {index},))

    def node_steps(self, state: State, index: int) -> Iterator[tuple[str, State]]:
        def becomes(after: Node) -> State:
            return state._replace(nodes=put(state.nodes, index, after))

        node = state.nodes[index]
        if state.trimmed <= node.flushed < self.entries:
            yield (f"node {index} flushes entry {node.flushed + 1} and sends list {node.version}",
                   becomes(self.at(node, node.flushed + 1)))
        if node.version and not self.rule("list_is_durable"):
            yield (f"node {index} restarts with list {node.version - 1}",
                   becomes(node._replace(version=node.version - 1)))
        if state.lost is None and index in state.lists[-1]:
            yield (f"node {index} loses its disk",
                   becomes(node._replace(flushed=NO_STORE, version=0))._replace(lost=index))

    def checkpoints(self, state: State, index: int) -> Iterator[tuple[str, State]]:
        if index == state.lost and self.rule("new_id"):
            return
        for peer, lender in enumerate(state.nodes):
            if lender.flushed == NO_STORE:
                continue
            for version in range(lender.version, len(state.lists)):
                known = state.lists[version]
                if ((index in known or not self.rule("lender_knows_newcomer"))
                        and (peer in known or not self.rule("lender_is_listed"))):
                    nodes = put(state.nodes, peer, lender._replace(version=version))
                    nodes = put(nodes, index, self.at(nodes[index], lender.flushed))
                    yield (f"node {peer} knows list {version} and lends node {index} a checkpoint "
                           f"at {lender.flushed}", state._replace(nodes=nodes))

    @staticmethod
    def at(node: Node, flushed: int) -> Node:
        """Returns the node after it has flushed up to `flushed` and sent a heartbeat."""
        return Node(flushed, node.version, tuple(
            max(claim, flushed) if version >= node.version else claim
            for version, claim in enumerate(node.claims)))

    def violation(self, state: State) -> str | None:
        stores = [state.nodes[index].flushed for index in state.lists[-1]
                  if state.nodes[index].flushed != NO_STORE]
        if any(flushed < state.trimmed for flushed in stores):
            return "a listed node needs a trimmed entry"
        if state.trimmed > state.elsewhere:
            return "another region could not fetch an entry during a failover"
        if not stores and state.trimmed and state.reported:
            return "one lost disk loses an entry that the region has reported"
        return None

    def is_goal(self, state: State) -> bool:
        return state.trimmed == self.entries and state.nodes[-1].flushed == self.entries


CONFIGURATIONS = [
    RelayTrim(nodes=2, list_changes=1, entries=2, bootstrapped=True),
    RelayTrim(nodes=2, list_changes=2, entries=2),
    RelayTrim(nodes=3, list_changes=2, entries=1),
    RelayTrim(nodes=2, list_changes=3, entries=1),
]
