"""Pays once at a bank without keys, and looks the payment up if it gets no answer: looker.py RUN DIR [FLAW]

The flaw "no-wait" believes "not found" at once, and "no-lock" repeats a payment that another copy has begun.
"""

import fcntl
import json
import os
import sys
import time
import urllib.request

run, folder, *flaws = sys.argv[1:]
URL = os.environ["BANK_URL"]


def pay() -> None:
    body = json.dumps({"to": "ann", "reference": run}).encode()
    urllib.request.urlopen(URL + "/transfer", body, timeout=600).close()


def is_paid() -> bool:
    time.sleep(0 if "no-wait" in flaws else float(os.environ["LANDS_WITHIN"]))
    with urllib.request.urlopen(f"{URL}/transfers?reference={run}", timeout=600) as answer:
        return bool(json.load(answer)["data"])


with open(folder + "/begun", "a") as begun:
    try:
        if "no-lock" not in flaws:
            fcntl.flock(begun, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        sys.exit(77)
    is_first = begun.tell() == 0
    print("begun", file=begun, flush=True)
    if is_first or not is_paid():
        pay()
