"""The server of Examples/chat. It stops for good when the bank has first paid, before Holdfast learns the result."""

import threading

import bank
from app import app as app
from support import Ledger

transfer = bank.transfer


def gated_transfer(*arguments):
    receipt = transfer(*arguments)
    if Ledger().first_time("the bank has answered"):
        threading.Event().wait()
    return receipt


bank.transfer = gated_transfer
