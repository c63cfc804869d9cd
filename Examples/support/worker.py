"""Executes the shop's runs. Start as many as you like."""

import logging

import holdfast_agents as hf
from agent import support
from money import payout, reconcile, wallet
from orders import fulfil, ship
from tables import shop

# With the database, a worker also starts the runs that transactions have asked for.
SERVED = (support, fulfil, ship, payout, wallet, reconcile, shop)

if __name__ == "__main__":
    logging.basicConfig(level=logging.INFO)
    hf.default_client().schedule("reconcile", "0 * * * *", reconcile)
    hf.default_client().effects.cap("credits", 50_000, tool="grant_credit", sum="cents", within=86_400)
    hf.serve(*SERVED, concurrency=8)
