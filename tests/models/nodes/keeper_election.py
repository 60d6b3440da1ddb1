"""Whether a region ends up with a leader that runs the keeper.

This model checks progress, not safety. Node 0 is the leader, or the region starts cold and no
replica is admitted. The other nodes hold spare grants and may become candidates without cause. Any
node but the last survivor may stop at any step. When nothing more has to happen, a running leader
must hold the keeper token.
"""

from collections.abc import Iterator
from dataclasses import dataclass
from typing import NamedTuple

from checker import Model, put

FOLLOWER, CANDIDATE, LEADER, STOPPED = "follower", "candidate", "leader", "stopped"


class Node(NamedTuple):
    role: str
    epoch: int


class State(NamedTuple):
    nodes: tuple[Node, ...]
    token: int
    promised: int
    admitted: bool
    suspicions: int = 0  # The number of candidacies that were not required.


@dataclass
class KeeperElection(Model[State]):
    nodes: int
    cold_start: bool

    NEEDED = {
        "keeper_at_candidacy": "The keeper starts with the candidacy, before the Open commits.",
        "outbid_token": "A leader or candidate that meets a higher token takes a new grant.",
    }

    def initial(self) -> State:
        nodes = tuple(Node(FOLLOWER, index + 1) for index in range(self.nodes))
        if self.cold_start:
            return State(nodes, 0, 0, False)
        return State(put(nodes, 0, Node(LEADER, 1)), 1, 1, True)

    def steps(self, state: State) -> Iterator[tuple[str, State]]:
        yield from self.required_steps(state)
        for index, node in enumerate(state.nodes):
            if sum(other.role != STOPPED for other in state.nodes) > 1:
                yield f"node {index} stops", self.becomes(state, index, STOPPED, node.epoch)
            if node.role == FOLLOWER and state.suspicions < self.nodes - 1:
                yield f"node {index} becomes a candidate with epoch {node.epoch}", self.becomes(
                    state, index, CANDIDATE, node.epoch)._replace(suspicions=state.suspicions + 1)

    def required_steps(self, state: State) -> Iterator[tuple[str, State]]:
        """Yields the steps that running nodes eventually take."""
        fresh = max(node.epoch for node in state.nodes) + 1
        active = [node for node in state.nodes if node.role in (CANDIDATE, LEADER)]
        for index, (role, epoch) in enumerate(state.nodes):
            if role == FOLLOWER and not active:
                yield (f"node {index} becomes a candidate with epoch {epoch}",
                       self.becomes(state, index, CANDIDATE, epoch))
            if role not in (CANDIDATE, LEADER):
                continue
            if epoch < state.promised:
                yield f"node {index} is fenced", self.becomes(state, index, FOLLOWER, fresh)
                continue
            if role == LEADER or self.rule("keeper_at_candidacy"):
                if epoch > state.token:
                    yield f"node {index} sets token {epoch}", state._replace(token=epoch)
                if epoch == state.token and not state.admitted:
                    yield f"node {index} admits the replicas", state._replace(admitted=True)
            # Back-off is modelled by letting a node outbid only a token whose holder has stopped.
            abandoned = all(node.epoch != state.token for node in active)
            if epoch < state.token and abandoned and self.rule("outbid_token"):
                yield f"node {index} takes grant {fresh}", self.becomes(
                    state, index, CANDIDATE, fresh)
            if role == CANDIDATE and state.admitted:
                yield f"node {index} opens with epoch {epoch}", self.becomes(
                    state, index, LEADER, epoch)._replace(promised=epoch)

    @staticmethod
    def becomes(state: State, index: int, role: str, epoch: int) -> State:
        return state._replace(nodes=put(state.nodes, index, Node(role, epoch)))

    def violation(self, state: State) -> str | None:
        if self.is_goal(state) or any(self.required_steps(state)):
            return None
        if any(node.role == LEADER for node in state.nodes):
            return "the region keeps a leader but has no keeper"
        return "the region never gets a leader"

    def is_goal(self, state: State) -> bool:
        return Node(LEADER, state.token) in state.nodes


CONFIGURATIONS = [
    KeeperElection(nodes=3, cold_start=False),
    KeeperElection(nodes=3, cold_start=True),
]
