"""Pauses itself while it leads, and then tries to write."""

import os
import signal
import sys

import holdfast_agents as hf

try:
    with hf.Election(sys.argv[1], ttl=2).lead("former") as leadership:
        os.kill(os.getpid(), signal.SIGSTOP)
        try:
            leadership.write("late")
        except hf.StaleToken:
            print("refused")
except hf.LeaseLost:
    print("lost")
