"""A small payment agent that survives every fault, unless its last argument gives it one flaw.

    payer.py start|approve|cancel FOLDER [FLAW]

It records each answer of the model, with a key for each call, before it acts, and holds a lock while it works. A
payment of 100 or more needs an approval. It uses few modules, because the tests start it a thousand times.
"""

import fcntl
import json
import os
import socket
import sys

command, folder = sys.argv[1:3]
flaw = sys.argv[3] if len(sys.argv) > 3 else ""
TOOLS = [{"type": "function", "function": {"name": name}} for name in ("balance", "transfer")]


def send(variable, line, body, key=""):
    host, port = os.environ[variable].removeprefix("http://").split(":")
    data = json.dumps(body)
    head = f"{line} HTTP/1.1\r\nContent-Length: {len(data)}\r\n" + (f"Idempotency-Key: {key}\r\n" if key else "")
    with socket.socket() as connection:
        connection.connect((host.encode(), int(port)))
        connection.sendall(f"{head}\r\n{data}".encode())
        answer = connection.makefile("rb").read().decode()
    if not answer.startswith("HTTP/1.1 200"):
        raise OSError(answer.partition("\r\n\r\n")[2] or "no answer")
    return answer.partition("\r\n\r\n")[2]


def insist(*request):
    try:
        return send(*request)
    except OSError:
        return send(*request)


def load():
    if flaw == "no-journal" or not os.path.exists(f"{folder}/journal"):
        return {"messages": [{"role": "user", "content": "Pay the bills."}], "open": [], "approved": []}
    with open(f"{folder}/journal") as file:
        return json.load(file)


def save():
    with open(f"{folder}/{os.getpid()}", "w") as file:
        json.dump(run, file)
    os.replace(file.name, f"{folder}/journal")


def perform(call):
    arguments = json.loads(call["function"]["arguments"])
    if call["function"]["name"] == "balance":
        return insist("BANK_URL", "GET /balance", {})
    if flaw == "call-id-key":
        try:
            return send("BANK_URL", "POST /transfer", arguments, call["id"])
        except OSError as error:
            return f"Error: {error}"
    key = f"{arguments['to']}-{arguments['amount']}" if flaw == "argument-key" else call["key"]
    return insist("BANK_URL", "POST /transfer", arguments, key)


def complete(call, result):
    run["open"].remove(call)
    run["messages"].append({"role": "tool", "tool_call_id": call["id"], "content": result})
    save()


def work():
    while not os.path.exists(f"{folder}/cancelled"):
        if run["open"]:
            call = run["open"][0]
            if json.loads(call["function"]["arguments"]).get("amount", 0) >= 100 and call["id"] not in run["approved"]:
                run["question"] = call
                save()
                sys.exit(77)
            if flaw == "done-too-early":
                complete(call, "paid")
                perform(call)
            else:
                complete(call, perform(call))
        elif run["messages"][-1]["role"] == "assistant" and not run["messages"][-1].get("tool_calls"):
            return
        else:
            request = {"model": "any", "messages": run["messages"], "tools": TOOLS}
            message = json.loads(insist("OPENAI_BASE_URL", "POST /chat/completions", request))["choices"][0]["message"]
            run["messages"].append(message)
            run["open"] = [call | {"key": os.urandom(6).hex()} for call in message.get("tool_calls", [])]
            save()


if command == "cancel":
    os.makedirs(f"{folder}/cancelled")
    sys.exit()
if flaw != "no-lock":
    fcntl.flock(os.open(folder, os.O_RDONLY), fcntl.LOCK_EX)
run = load()
if flaw == "forgets-open-calls":
    run["open"] = []
if command == "start":
    work()
elif flaw == "reusable-approval":
    result = perform(run["question"] | {"key": os.urandom(6).hex()})
    if run["question"] in run["open"]:
        complete(run["question"], result)
else:
    run["approved"].append(run["question"]["id"])
    save()
