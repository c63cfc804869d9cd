"""Starts Python programs without the seconds that the import of a framework takes.

    preload.py serve SOCKET MODULE ...      imports the modules, and forks a process for each client
    preload.py run SOCKET SCRIPT WORD ...   lets such a process run the script, and ends with its exit status

The forked process gets the client's variables and output, and joins its process group. So it is killed and paused with
the client, as if that had started it. It shares nothing with other runs but the imported code.
"""

import gc
import importlib
import json
import os
import runpy
import signal
import socket
import sys


def run(path: str, words: list[str]) -> None:
    with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as server:
        server.connect(path)
        request = {"words": words, "variables": dict(os.environ), "group": os.getpgrp()}
        socket.send_fds(server, [json.dumps(request).encode()], [1, 2])
        sys.exit(int(server.recv(16)))


def serve(path: str, modules: list[str]) -> None:
    for module in modules:
        importlib.import_module(module)
    gc.freeze()
    signal.signal(signal.SIGCHLD, signal.SIG_IGN)
    with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as listener:
        listener.bind(path)
        listener.listen()
        while True:
            client, _ = listener.accept()
            if os.fork() == 0:
                break
            client.close()
    signal.signal(signal.SIGCHLD, signal.SIG_DFL)
    message, streams, _, _ = socket.recv_fds(client, 1 << 17, 2)
    request = json.loads(message)
    os.setpgid(0, request["group"])
    if worker := os.fork():
        client.send(b"%d" % os.waitstatus_to_exitcode(os.waitpid(worker, 0)[1]))
        os._exit(0)
    client.close()
    os.dup2(streams[0], 1)
    os.dup2(streams[1], 2)
    os.environ.update(request["variables"])
    sys.argv = request["words"]
    runpy.run_path(sys.argv[0], run_name="__main__")


{"run": run, "serve": serve}[sys.argv[1]](sys.argv[2], sys.argv[3:])
