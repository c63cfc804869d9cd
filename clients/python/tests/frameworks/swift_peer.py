"""The Python side of Swift's TransactionTests, which start it on their servers."""

import os
import sys

import psycopg

import holdfast_agents as hf
from holdfast_agents import postgres

task = sys.argv[1]
rota = postgres.Database(os.environ["DATABASE_URL"], strict=True)


@rota.read
def on_call(connection) -> int:
    return connection.execute("SELECT 2 - count(*) FROM absences").fetchone()[0]


@rota.write
def leave(connection, name: str) -> None:
    if task == "leave-with-lock":
        connection.execute("SELECT FROM doctors WHERE name = %s FOR UPDATE", [name])
    connection.execute("INSERT INTO absences VALUES (%s)", [name])


@hf.workflow
def try_to_leave(run: hf.Run, name: str) -> bool:
    while on_call() == 2:
        try:
            leave(name)
        except hf.Conflict:
            continue
        return True
    return False


if task == "start":
    with psycopg.connect(os.environ["DATABASE_URL"]) as transaction:
        try_to_leave.start("bob", id="from-python", transaction=transaction)
elif task == "serve":
    hf.serve(try_to_leave, rota)
else:
    print(try_to_leave.run("bob"))
