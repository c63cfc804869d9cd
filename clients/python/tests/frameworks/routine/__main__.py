"""Prints the findings of each seed, and how many runs of each feature were open during each act."""

import argparse
import logging
import signal
import sys
from collections import Counter

from fastapi.testclient import TestClient

from . import mutants
from .acts import ACTS
from .day import FEATURES, Day, acts_of
from .site import Site

# Fewer seeds may miss a short run, such as a payout.
SEEDS_FOR_ALL_PAIRS = 100


def search(seeds, chosen_acts):
    mutants.apply()
    meetings, has_findings = Counter(), False
    with Site() as site:
        site.start()
        import app

        app.LONGEST_WAIT = 1
        logging.getLogger("shop").disabled = True
        api = site.enter_context(TestClient(app.app))
        for seed in seeds:
            acts = chosen_acts or acts_of(seed)
            print(f"seed {seed}: {', '.join(act.__name__ for act in acts)}", flush=True)
            site.open_empty()
            day = Day(seed, site, api)
            day.play(acts)
            for finding in dict.fromkeys(day.findings):
                print(f"  {finding}", flush=True)
            meetings += day.meetings
            has_findings |= bool(day.findings)
    print(" " * 16, *(f"{feature:>8}" for feature in FEATURES.values()))
    for act in ACTS:
        print(f"{act.__name__:16}", *(f"{meetings[act.__name__, feature]:8}" for feature in FEATURES.values()))
    pairs = len(set(chosen_acts or ACTS)) * len(FEATURES)
    return not has_findings and (len(seeds) < SEEDS_FOR_ALL_PAIRS or len(meetings) == pairs)


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    known = {act.__name__: act for act in ACTS}
    parser = argparse.ArgumentParser(prog="python -m routine", description=__doc__)
    parser.add_argument("seeds", nargs="+", type=int)
    parser.add_argument("--acts", nargs="+", choices=known, default=[], help="in place of those that a seed draws")
    options = parser.parse_args()
    sys.exit(not search(options.seeds, [known[name] for name in options.acts]))
