"""Adds 1 to a balance under a lock, and stops itself on the way: postgres_holder.py DSN ACCOUNT WHERE GUARDED"""

import os
import signal
import sys

import psycopg

import holdfast_agents as hf
from holdfast_agents import postgres

dsn, account, where, guarded = sys.argv[1:]


def pause_if(place):
    if place == where:
        os.kill(os.getpid(), signal.SIGSTOP)


with psycopg.connect(dsn, autocommit=True) as connection, hf.lock(account, ttl=3) as lease:
    pause_if("before")
    try:
        with connection.transaction():
            if guarded == "guarded":
                postgres.guard(connection, lease)
            (cents,) = connection.execute("SELECT cents FROM accounts WHERE name = %s", [account]).fetchone()
            pause_if("inside")
            connection.execute("UPDATE accounts SET cents = %s WHERE name = %s", [cents + 1, account])
        print("committed", flush=True)
    except (hf.StaleToken, psycopg.Error) as error:
        print(type(error).__name__, flush=True)
    os._exit(0)  # The lease is lost by now, which is not what this program reports.
