"""A worker or a caller for measure_serving.py. Results and tokens are readings of the clock that all processes share.

chat_process.py worker NAME          serves a workflow NAME, whose only step tells the time
chat_process.py worker NAME COUNT    also serves so many conversations at once
chat_process.py caller ID            executes one long conversation itself, as a request's handler does
"""

import asyncio
import sys
import time

import holdfast_agents as hf

TOKENS_A_SECOND: int = 30
LONG_CONVERSATION: int = 300 * TOKENS_A_SECOND
WORKER_LEASE: int = 15


async def now() -> float:
    return time.monotonic()


async def tell_time(run: hf.Run) -> float:
    return float(await run.step(now))


async def answer(tokens: int) -> None:
    began = time.monotonic()
    for number in range(tokens):
        await asyncio.sleep(began + number / TOKENS_A_SECOND - time.monotonic())
        hf.emit_text(f"{time.monotonic():.6f} ")


async def conversation(run: hf.Run, tokens: int) -> None:
    await run.step(answer, tokens, effect="pure")


if __name__ == "__main__":
    match sys.argv[1:]:
        case ["worker", name]:
            hf.serve(hf.Workflow(tell_time, name=name))
        case ["worker", name, count]:
            workflows = hf.Workflow(tell_time, name=name), hf.Workflow(conversation)
            hf.serve(*workflows, concurrency=int(count), lease=WORKER_LEASE)
        case ["caller", run_id]:
            hf.Workflow(conversation).run(LONG_CONVERSATION, id=run_id)
        case _:
            sys.exit(__doc__)
