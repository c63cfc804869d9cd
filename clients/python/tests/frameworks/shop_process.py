"""The agent of a shop, as a process that test_framework_crashes.py kills and pauses."""

import os
import signal
import traceback
from dataclasses import dataclass
from pathlib import Path

from framework_agents import BUILDERS

import holdfast_agents as hf


@dataclass(frozen=True)
class Trap:
    """Sends a signal to the first process that comes to a place."""

    place: str
    signal: signal.Signals
    marker: Path

    def spring(self, place, pid):
        if place == self.place and not self.marker.is_symlink():
            self.marker.symlink_to(str(pid))
            if pid == os.getpid():
                # Another thread could take a signal for the process, while this one goes on to the effect.
                signal.raise_signal(self.signal)
            else:
                os.kill(pid, self.signal)


def main(framework, environment, id, trap, ledger, report):
    os.environ.update(environment)

    def effect(name, key):
        trap.spring(f"before {name}", os.getpid())
        with open(ledger, "a") as file:
            file.write(f"{name} {key}\n")
        trap.spring(f"after {name}", os.getpid())
        return f"{name} done"

    def find_order(note: str) -> str:
        """Looks the order up."""
        return effect("find_order", "-")

    def refund(note: str) -> str:
        """Pays the money back. The bank knows idempotency keys."""
        return effect("refund", hf.call().key)

    def send_email(note: str) -> str:
        """Tells the customer. Nothing recognises a repeat."""
        return effect("send_email", "-")

    try:
        ask = BUILDERS[framework]([find_order, refund, send_email], {"find_order": "pure", "refund": "idempotent"})
        report.send(("answer", ask("Refund my order.", id, thread=f"thread-{id}")))
    except (hf.RunWaiting, hf.LeaseLost, hf.RunBusy) as error:
        report.send((type(error).__name__, str(error)))
    except BaseException:
        report.send(("error", traceback.format_exc()))
    hf.default_client().close()
