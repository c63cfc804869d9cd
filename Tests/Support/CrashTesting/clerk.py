"""A small agent that reads, thinks and writes, with the protection that its last argument names.

    clerk.py start|approve RUN FOLDER TASK PROTECTION

A refund needs an approval. The tools `get_stock` and `set_stock` use a file in FOLDER, which the stand-ins do not see.
"""

import fcntl
import json
import os
import socket
import sys

command, name, folder, task, protection = sys.argv[1:]
JOURNAL = f"{folder}/{name}"
NAMES = ("get_account", "set_balance", "refund", "get_stock", "set_stock")
TOOLS = [{"type": "function", "function": {"name": tool}} for tool in NAMES]


def send(variable, line, body, header=""):
    host, port = os.environ[variable].removeprefix("http://").split(":")
    data = json.dumps(body)
    with socket.socket() as connection:
        connection.connect((host.encode(), int(port)))
        connection.sendall(f"{line} HTTP/1.1\r\nContent-Length: {len(data)}\r\n{header}\r\n{data}".encode())
        return connection.makefile("rb").read().decode().split("\r\n\r\n")


def lock(what):
    file = os.open(f"{folder}/{what}.lock", os.O_CREAT)
    fcntl.flock(file, fcntl.LOCK_EX)
    return file


def get_account(name):
    if protection == "lock-from-read":
        lock(name)
    head, body = send("BANK_URL", f"GET /accounts/{name}", {})
    run["tags"][name] = head.partition("ETag: ")[2].partition("\r")[0]
    return body


def write(line, name, fields):
    held = lock(name) if protection == "lock-each-write" else None
    header = f"If-Match: {run['tags'][name]}\r\n" if protection.startswith("if-match") else ""
    head, body = send("BANK_URL", line, fields, header)
    if held:
        os.close(held)
    if protection == "if-match-exits" and head.startswith("HTTP/1.1 412"):
        sys.exit(1)
    return "Saved." if protection == "if-match-hides-refusal" else body


def set_balance(name, cents):
    return write(f"PUT /accounts/{name}", name, {"cents": cents})


def refund(name):
    return write(f"POST /accounts/{name}/refund", name, {})


def get_stock():
    with open(f"{folder}/stock") as file:
        return f"There are {file.read().strip()} left."


def set_stock(left):
    with open(f"{folder}/stock", "w") as file:
        file.write(str(left))
    return "Saved."


def save():
    with open(JOURNAL, "w") as file:
        json.dump(run, file)


def work():
    while True:
        for call in run["messages"][-1].get("tool_calls", []):
            tool = call["function"]["name"]
            if tool == "refund" and not run.pop("approved", False):
                save()
                sys.exit(77)
            result = globals()[tool](**json.loads(call["function"]["arguments"]))
            run["messages"].append({"role": "tool", "tool_call_id": call["id"], "content": result})
        request = {"model": "any", "messages": run["messages"], "tools": TOOLS}
        message = json.loads(send("OPENAI_BASE_URL", "POST /chat/completions", request)[1])["choices"][0]["message"]
        if not message.get("tool_calls"):
            return
        run["messages"].append(message)


run = {"messages": [{"role": "user", "content": task}], "tags": {}}
if os.path.exists(JOURNAL):
    with open(JOURNAL) as journal:
        run = json.load(journal)
if command == "approve":
    run["approved"] = True
    save()
else:
    if protection == "lock-whole-run":
        lock("run")
    work()
