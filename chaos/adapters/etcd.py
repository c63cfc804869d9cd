"""Locks in etcd 3.4 or later, through its JSON gateway: --nodes http://a:2379,http://b:2379,http://c:2379

A lock is a key that a lease deletes, and its token is the revision at which the key was created. Registers are in etcd
too, each with a key for its fence that transactions compare.

A lease of etcd lasts whole seconds, and 2 s or more by default, so it outlasts the random pauses. To test the fences
there too, start etcd with --election-timeout=600, as `Benchmarks/servers/local_servers.py etcd 3 COMMAND` does.
"""

import json
import math
import time
from base64 import b64decode, b64encode
from http.client import HTTPConnection, HTTPException
from typing import Any
from urllib.parse import urlsplit

import protocol

Message = dict[str, Any]

# The part of a request's deadline for which one member is waited for.
PATIENCE: float = 0.2
NOT_FOUND: int = 5  # A status code of gRPC.


def encoded(text: str) -> str:
    return b64encode(text.encode()).decode()


def put(key: str, value: str, lease: str = "0") -> Message:
    return {"request_put": {"key": encoded(key), "value": encoded(value), "lease": lease}}


class Adapter:
    def __init__(self) -> None:
        self.members: list[HTTPConnection] = []
        self.leases: set[str] = set()
        self.timeout: float = 1

    def call(self, path: str, body: Message) -> Message:
        """Send one request. The members take turns, so that the faults of all links are met."""
        member = self.members.pop(0)
        self.members.append(member)
        try:
            member.timeout = self.timeout
            if member.sock:
                member.sock.settimeout(self.timeout)
            member.request("POST", f"/v3/{path}", json.dumps(body).encode())
            response = member.getresponse()
            reply: Message = json.load(response)
            if response.status == 200:
                return reply
            if reply.get("code") == NOT_FOUND:
                raise protocol.Failure("lost", "the lease had ended")
            reason = str(reply.get("message"))
        except (OSError, HTTPException, ValueError) as error:
            reason = f"{type(error).__name__}: {error}"
        member.close()
        raise protocol.Failure("unavailable", reason)

    def repeat(self, path: str, body: Message, request: Message) -> Message:
        """Send a request that is safe to repeat, until a member answers or the request's deadline is near."""
        last = time.monotonic() + request["deadline_ms"] / 1000 - 2 * self.timeout
        while True:
            try:
                return self.call(path, body)
            except protocol.Failure:
                if time.monotonic() > last:
                    raise
                time.sleep(0.01)

    def open(self, request: Message) -> Message:
        urls = [urlsplit(url) for url in request["nodes"]]
        if any(url.scheme != "http" for url in urls):
            raise protocol.Failure("invalid", "give the members of etcd as --nodes http://HOST:PORT,…")
        self.members = [HTTPConnection(url.netloc) for url in urls]
        version = self.repeat("maintenance/status", {}, request)["version"]
        return {"protocol": 1, "library": f"etcd {version}", "tokens": True}

    def acquire(self, request: Message) -> Message:
        # etcd counts whole seconds. The holder relies only on the time that it asked for.
        lease = self.call("lease/grant", {"TTL": math.ceil(request["ttl_ms"] / 1000)})["ID"]
        is_free = {"key": encoded(request["lock"]), "target": "CREATE", "create_revision": 0}
        try:
            reply = self.call("kv/txn", {"compare": [is_free], "success": [put(request["lock"], "", lease)]})
        except protocol.Failure as failure:
            raise protocol.Failure("unavailable", str(failure)) from None
        if not reply.get("succeeded"):
            raise protocol.Failure("held", "the key exists")
        self.leases.add(lease)
        return {"lease": lease, "token": int(reply["header"]["revision"])}

    def release(self, request: Message) -> Message:
        if request["lease"] not in self.leases:
            raise protocol.Failure("invalid", "no such lease")
        self.leases.remove(request["lease"])
        self.call("lease/revoke", {"ID": request["lease"]})
        return {}

    def fenced(self, request: Message, operation: Message) -> Message:
        """Raise the fence and do the operation in one transaction, unless the token is stale. Return its response."""
        # etcd compares bytes, and a comparison with the value of a missing key is false.
        fence, token = f"{request['register']}/fence", f"{request['token']:020}"
        is_stale = {"key": encoded(fence), "target": "VALUE", "result": "GREATER", "value": encoded(token)}
        reply = self.call("kv/txn", {"compare": [is_stale], "failure": [put(fence, token), operation]})
        if reply.get("succeeded"):
            raise protocol.Failure("stale", "the register has seen a larger token")
        response: Message = reply["responses"][1]
        return response

    def read(self, request: Message) -> Message:
        get = {"key": encoded(f"{request['register']}/value")}
        if request.get("token") is None:
            found = self.repeat("kv/range", get, request)
        else:
            found = self.fenced(request, {"request_range": get})["response_range"]
        return {"value": int(b64decode(found["kvs"][0]["value"])) if "kvs" in found else None}

    def write(self, request: Message) -> Message:
        self.fenced(request, put(f"{request['register']}/value", str(request["value"])))
        return {}

    def forget(self, request: Message) -> Message:
        keys = {"key": encoded(f"{request['register']}/"), "range_end": encoded(f"{request['register']}0")}
        self.repeat("kv/deleterange", keys, request)
        return {}

    def answer(self, request: Message) -> Message:
        if request["op"] == "describe":
            return {"server": "etcd"}
        self.timeout = PATIENCE * request["deadline_ms"] / 1000
        for operation in (self.open, self.acquire, self.release, self.read, self.write, self.forget):
            if operation.__name__ == request["op"]:
                return operation(request)
        raise protocol.Failure("invalid", f"there is no operation {request['op']}")


if __name__ == "__main__":
    protocol.serve(Adapter())
