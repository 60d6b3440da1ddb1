#!/usr/bin/env python3
"""Checks the models of region nodes with all rules, and with each rule left out.

Exits with status 1 if any result differs from what the model declares.
"""

import argparse
import gc
import sys
import time
from collections.abc import Sequence
from typing import Any

import keeper_election
import keeper_handover
import read_index
import relay_freeze
import relay_trim
from checker import Model, Result

Configurations = Sequence[Model[Any]]

MODELS: dict[str, Configurations] = {
    "relay_freeze": relay_freeze.CONFIGURATIONS,
    "relay_trim": relay_trim.CONFIGURATIONS,
    "read_index": read_index.CONFIGURATIONS,
    "keeper_handover": keeper_handover.CONFIGURATIONS,
    "keeper_election": keeper_election.CONFIGURATIONS,
}


def print_counterexample(model: Model[Any], result: Result) -> None:
    print(f"    in {model}:")
    for number, step in enumerate(result.trace, start=1):
        print(f"    {number:2}. {step}")
    print(f"    Violation: {result.violation}.")


def check_all_rules(model: Model[Any]) -> bool:
    """Returns whether the configuration keeps its invariants and can reach its goal."""
    started = time.process_time()
    result = model.search()
    print(f"  {model}: {result.states:,} states, {time.process_time() - started:.1f} s")
    if result.violation is not None:
        print("  SURPRISE: an invariant fails with all rules")
        print_counterexample(model, result)
    elif not result.reached_goal:
        print("  SURPRISE: the model never reaches its goal")
    return result.violation is None and result.reached_goal


def check_without(models: Configurations, rules: tuple[str, ...], needed: bool,
                  traces: bool) -> bool:
    """Returns whether leaving out the rules breaks an invariant exactly if they are `needed`."""
    title = f"without {' and '.join(rules)}"
    for model in models:
        result = model.search(rules)
        if result.violation is not None:
            print(f"  {'' if needed else 'SURPRISE: '}{title}: {result.violation}")
            if traces or not needed:
                print_counterexample(model, result)
            return needed
    print(f"  {'SURPRISE: ' if needed else ''}{title}: not needed for safety")
    return not needed


def check(models: Configurations, traces: bool) -> bool:
    first = models[0]
    return all([check_all_rules(model) for model in models]
               + [check_without(models, (rule,), True, traces) for rule in first.NEEDED]
               + [check_without(models, (rule,), False, traces) for rule in first.REDUNDANT])


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--model", choices=MODELS, help="check only this model")
    parser.add_argument("--without", metavar="RULE", action="append", default=[],
                        help="leave out only this rule of --model; may be repeated")
    parser.add_argument("--traces", action="store_true", help="print every counterexample")
    arguments = parser.parse_args()
    gc.disable()  # States contain no cycles, and the collector would scan all of them repeatedly.
    if arguments.without:
        if arguments.model is None:
            parser.error("--without requires --model")
        models = MODELS[arguments.model]
        rules = set(arguments.without)
        known = models[0].NEEDED | models[0].REDUNDANT
        if not rules <= known.keys():
            parser.error(f"the rules of {arguments.model} are {', '.join(known)}")
        needed = not rules.isdisjoint(models[0].NEEDED)
        return 0 if check_without(models, tuple(sorted(rules)), needed, True) else 1
    expected = True
    for name in [arguments.model] if arguments.model else MODELS:
        print(name, flush=True)
        expected &= check(MODELS[name], arguments.traces)
    print("All results are as expected." if expected else "Some results are surprises.")
    return 0 if expected else 1


if __name__ == "__main__":
    sys.exit(main())
