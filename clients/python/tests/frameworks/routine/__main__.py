"""python -m routine SEED …: prints the findings, and how many runs of each feature were open during each act."""

import logging
import signal
import sys
from collections import Counter

from fastapi.testclient import TestClient

from .acts import ACTS
from .day import FEATURES, Day, acts_of
from .site import Site

# Fewer seeds may miss a short run, such as a payout.
SEEDS_FOR_ALL_PAIRS = 100


def search(seeds):
    meetings, has_findings = Counter(), False
    with Site() as site:
        site.start()
        import app

        app.LONGEST_WAIT = 1
        logging.getLogger("shop").disabled = True
        api = site.enter_context(TestClient(app.app))
        for seed in seeds:
            print(f"seed {seed}: {', '.join(act.__name__ for act in acts_of(seed))}", flush=True)
            site.open_empty()
            day = Day(seed, site, api)
            day.play()
            for finding in dict.fromkeys(day.findings):
                print(f"  {finding}", flush=True)
            meetings += day.meetings
            has_findings |= bool(day.findings)
    print(" " * 16, *(f"{feature:>8}" for feature in FEATURES.values()))
    for act in ACTS:
        print(f"{act.__name__:16}", *(f"{meetings[act.__name__, feature]:8}" for feature in FEATURES.values()))
    return not has_findings and (len(seeds) < SEEDS_FOR_ALL_PAIRS or len(meetings) == len(ACTS) * len(FEATURES))


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    sys.exit(not search([int(seed) for seed in sys.argv[1:]]))
