"""Tools that a producer enqueues as jobs."""

import time
from concurrent.futures import ThreadPoolExecutor

from support import Ledger

import holdfast_agents as hf


@hf.tool(approve=True, effect="idempotent")
def refund(order):
    Ledger().add(f"refund {order}")


@hf.tool(lock="stock", effect="idempotent")
def restock(order):
    Ledger().add(f"restock {order}")


def settle(order):
    with ThreadPoolExecutor() as pool:
        pool.submit(refund, order).result()


@hf.tool
def mail(ending):
    if Ledger().first_time("mail") and ending == "hangs":
        time.sleep(3600)
    if ending == "raises":
        raise TimeoutError("the server has not answered")


@hf.tool(effect="idempotent")
def index():
    if Ledger().first_time("index"):
        raise TimeoutError("the server has not answered")
