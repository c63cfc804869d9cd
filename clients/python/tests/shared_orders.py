"""Three orders in a service that knows nothing of Holdfast, and the tools that use them."""

from concurrent.futures import ThreadPoolExecutor

from support import PATIENCE, expire_on_nodes

import holdfast_agents as hf


class Orders:
    def __init__(self, prefix, recheck=False):
        self.prefix, self.cents, self.reads = prefix, [0, 0, 0], 0

        @hf.tool(effect="pure", reads=prefix + "/{order}", recheck=recheck)
        def get(order: int) -> int:
            self.reads += 1
            return self.cents[order]

        @hf.tool(effect="pure", reads=prefix + "/{order}")
        def address(order: int) -> str:
            return "1 Main Street"

        @hf.tool(name="list", effect="pure", reads=prefix + "/*", recheck=recheck)
        def list_all() -> list[int]:
            self.reads += 1
            return self.cents.copy()

        @hf.tool(effect="idempotent", writes=prefix + "/{order}")
        def put(order: int, cents: int) -> None:
            self.cents[order] = cents

        self.get, self.address, self.list, self.put = get, address, list_all, put

    def write_elsewhere(self, order, cents, is_plain=False):
        self.change_elsewhere(order, lambda _: cents, is_plain)

    def change_elsewhere(self, order, change, is_plain):
        """In another run, or under a plain lock."""

        def write():
            self.cents[order] = change(self.cents[order])

        def locked():
            with hf.lock(f"{self.prefix}/{order}"):
                write()

        def checked():
            hf.run_sync("other", lambda run: run.step(write, writes=f"{self.prefix}/{order}"))

        with ThreadPoolExecutor() as thread:
            thread.submit(locked if is_plain else checked).result(PATIENCE)

    def meanwhile(self, order, cents):
        """The same as a step, so that it happens once."""
        hf.current_run().sync.step(self.write_elsewhere, order, cents, effect="pure")


def forget_versions(directory, prefix):
    expire_on_nodes(directory, *(f"holdfast:node:version:holdfast:lock:{prefix}/{order}" for order in range(3)))
