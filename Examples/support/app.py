"""The shop's API. Callers choose the ids, so they can repeat any request whose answer was lost.

The example has no log-in. A real shop takes the customer from the session, and keeps /staff for its staff.
"""

import logging
from http import HTTPStatus
from typing import Annotated

import holdfast_agents as hf
from agent import agent
from fastapi import Body, FastAPI, HTTPException, Path, Request
from fastapi.responses import JSONResponse
from holdfast_agents.pydantic_ai import start_sync
from money import Deposit, differences, wallet
from orders import fulfil
from sqlalchemy.dialects.postgresql import insert
from tables import Order, sessions

Name = Annotated[str, Path(pattern="^[a-z0-9-]{1,40}$")]
Cents = Annotated[int, Body(embed=True, gt=0, le=1_000_000)]
Text = Annotated[str, Body(embed=True, min_length=1, max_length=1000)]
Parcels = Annotated[list[str], Body(embed=True, min_length=1, max_length=20)]
STATUSES: dict[type, int] = {hf.Invalid: 400, hf.NotFound: 404, hf.OtherRequest: 409, hf.WrongState: 409}
LONGEST_WAIT = 30

app = FastAPI(title="Support shop", description=__doc__, docs_url="/")


@app.put("/customers/{customer}/orders/{order}", status_code=202)
def place_order(customer: Name, order: Name, cents: Cents) -> None:
    with sessions.begin() as session:
        new = insert(Order).values(id=order, customer=customer, cents=cents).on_conflict_do_nothing()
        if session.scalar(new.returning(Order.id)):
            fulfil.start(order, cents, id=f"order-{order}", context={"customer": customer}, transaction=session)
        elif (known := session.get_one(Order, order)).customer != customer or known.cents != cents:
            raise HTTPException(409, "Another order has this id.")


@app.get("/customers/{customer}/orders/{order}")
def order_status(customer: Name, order: Name) -> str:
    with sessions() as session:
        if (found := session.get(Order, order)) is None or found.customer != customer:
            raise HTTPException(404, "You have no such order.")
        return str(found.status)


@app.delete("/customers/{customer}/orders/{order}", status_code=202)
def cancel_order(customer: Name, order: Name) -> None:
    if (status := order_status(customer, order)) not in ("paid", "cancelled"):
        raise HTTPException(409, f"The order is {status}, and only a paid one can be cancelled.")
    fulfil.handle(f"order-{order}").cancel("the customer has asked for it")


@app.put("/customers/{customer}/deposits/{id}")
def deposit(customer: Name, id: Name, cents: Cents) -> dict[str, int]:
    """Returns the balance of the wallet."""
    own = wallet.start(customer, id=f"wallet-{customer}", context={"customer": customer})
    return {"cents": own.request("deposit", Deposit(id, cents), key=id, timeout=LONGEST_WAIT)["cents"]}


@app.put("/customers/{customer}/messages/{id}")
def chat(customer: Name, id: Name, text: Text) -> dict[str, str | None]:
    """Repeat the request to get the answer of a run that has waited for the staff."""
    context = {"customer": customer}
    run = start_sync(agent, text, id=f"chat-{customer}.{id}", thread=customer, on_busy="queue", run_context=context)
    status = run.wait(LONGEST_WAIT).status
    return {"status": status, "answer": run.result().output if status == "completed" else None}


@app.put("/staff/dispatches/{order}")
def dispatch(order: Name, parcels: Parcels) -> list[str]:
    """Returns a label for each parcel."""
    return list(fulfil.handle(f"order-{order}").request("dispatch", parcels, key=order, timeout=LONGEST_WAIT))


@app.get("/staff/differences")
def compare_with_bank() -> dict[str, int]:
    return dict(differences())


@app.exception_handler(hf.Error)
def explain(request: Request, error: hf.Error) -> JSONResponse:
    """The error's text may name our servers, so only the log gets it."""
    logging.getLogger("shop").warning("%s %r: %s", request.method, request.url.path, error)
    status = HTTPStatus(STATUSES.get(type(error), 503))
    return JSONResponse({"detail": status.phrase}, status)
