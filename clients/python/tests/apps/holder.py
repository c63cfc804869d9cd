"""Takes a lock, tells its token, and then does what its arguments say."""

import os
import signal
import sys
import time
import warnings

import holdfast_agents as hf

# The tests read this program's first line, and newer Pythons warn of the fork that it makes on purpose.
warnings.filterwarnings("ignore", ".*use of fork", DeprecationWarning)
name, ttl, action = sys.argv[1:]
try:
    with hf.lock(name, ttl=float(ttl)) as lease:
        lease.read()
        forks = [os.fork()] if action == "fork" else []
        if forks == [0]:
            time.sleep(600)
            os._exit(0)
        print(lease.token, *forks, flush=True)
        if action == "pause":
            os.kill(os.getpid(), signal.SIGSTOP)
            try:
                lease.write("late")
            except hf.StaleToken:
                print("refused")
        else:
            time.sleep(600)
except hf.LeaseLost:
    print("lost")
