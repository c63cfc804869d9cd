"""Plays one part in the cases of Tests/Conformance/locks.json, with the blocking calls or with those for asyncio."""

import asyncio
import contextlib
import json
import sys
import time

import holdfast_agents as hf

BLOCKS = sys.argv[1] == "blocking"
ERRORS = {hf.LockBusy: "busy", hf.LeaseLost: "lost", hf.Invalid: "invalid", hf.StaleToken: "stale"}


def reply(text, token=None):
    print(json.dumps({"text": text, "token": token}), flush=True)


def reply_with(leader):
    reply(*(("nobody",) if leader is None else (leader.candidate, leader.term)))


async def call(owner, method, *arguments):
    return getattr(owner, method)(*arguments) if BLOCKS else await getattr(owner, f"a{method}")(*arguments)


def block_of(instruction):
    names, wait = instruction["names"], instruction.get("wait", 60)
    options = {"wait": wait, "hold_at_most": instruction.get("holdAtMost")}
    match instruction["op"]:
        case "lock":
            return hf.lock(*names, reentrant=instruction.get("reentrant", False), **options)
        case "shared":
            return hf.shared_lock(*names, reentrant=instruction.get("reentrant", False), **options)
        case "slot":
            return hf.semaphore(*names, instruction["slots"], **options)
        case "lead":
            return hf.Election(*names).lead(instruction["candidate"], wait=wait)


class Player:
    def __init__(self):
        self.latest = None
        self.watches = {}

    async def play(self):
        """Follow instructions until `leave`, or until the input ends."""
        while (line := sys.stdin.readline()) and (instruction := json.loads(line))["op"] != "leave":
            try:
                await self.follow(instruction)
            except hf.Error as error:
                reply(ERRORS.get(type(error), repr(error)))

    async def follow(self, instruction):
        name = instruction["names"][0]
        match instruction["op"]:
            case "check":
                await call(self.latest, "check")
                reply("valid")
            case "read":
                reply(json.dumps(await call(self.latest, "read")))
            case "write":
                await call(self.latest, "write", instruction["value"])
                reply("written")
            case "leader":
                reply_with(await call(hf.Election(name), "leader"))
            case "change" if BLOCKS:
                reply_with(next(self.watches.setdefault(name, hf.Election(name).changes())))
            case "change":
                reply_with(await anext(self.watches.setdefault(name, hf.Election(name).achanges())))
            case _:
                await self.enter(instruction)
                reply("left")

    async def enter(self, instruction):
        block = block_of(instruction)
        async with contextlib.AsyncExitStack() as stack:
            self.latest = lease = stack.enter_context(block) if BLOCKS else await stack.enter_async_context(block)
            reply("held", lease.read_token if isinstance(lease, hf.SharedLease) else lease.token)
            if "holdAtMost" not in instruction:
                await self.play()
            elif BLOCKS:
                while not lease.lost:
                    time.sleep(0.005)
            else:
                await asyncio.Event().wait()


asyncio.run(Player().play())
