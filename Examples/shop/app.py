"""A shop's service in which customers ask for refunds, and can have their data erased.

Give it and `holdfast serve` the same HOLDFAST_GATEWAY_TOKEN. See docs/python/many-customers.md.
"""

import base64
import json
import os
from pathlib import Path
from typing import Annotated, Any

import httpx
from fastapi import Depends, FastAPI, Header, HTTPException, Request, Response

app = FastAPI()
gateway = httpx.AsyncClient(
    base_url=os.environ.get("HOLDFAST_URL", "http://127.0.0.1:7700"),
    headers={"Authorization": f"Bearer {os.environ['HOLDFAST_GATEWAY_TOKEN']}"},
    timeout=90,
)
# By the customer's session token: {"id": …, "payment_key": …}. A real shop has these in its database.
CUSTOMERS: dict[str, dict[str, str]] = json.loads(Path(os.environ["SHOP_CUSTOMERS"]).read_text())


def signed_in(authorization: Annotated[str, Header()]) -> dict[str, str]:
    """The customer comes from the session, never from what the model or the request's text says."""
    customer = CUSTOMERS.get(authorization.removeprefix("Bearer "))
    if customer is None:
        raise HTTPException(401, "sign in first")
    return customer


Customer = Annotated[dict[str, str], Depends(signed_in)]


def checked(answer: httpx.Response) -> Any:
    if answer.is_error:
        raise HTTPException(answer.status_code, answer.text)
    return answer.json()


@app.put("/refunds/{number}")
async def refund(number: int, text: str, receipt: Request, customer: Customer) -> dict[str, str | None]:
    """The body is a picture or a PDF of the receipt. Repeating the request starts no second run."""
    run = f"refund-{customer['id']}-{number}"
    body = {
        "agent": "clerk",
        "id": run,
        "input": text,
        "thread": f"refunds-{customer['id']}",
        "attachments": [base64.b64encode(await receipt.body()).decode()],
        "context": {"customer": customer["id"]},
        "secrets": {"payment_key": customer["payment_key"]},
    }
    checked(await gateway.post("/v1/runs", json=body))
    state = checked(await gateway.get(f"/v1/runs/{run}", params={"wait": 20}))
    return {"status": state["status"], "answer": state.get("text")}


@app.delete("/me")
async def erase(customer: Customer, response: Response) -> Any:
    """Status 202 says that a run is still ending, and that the request must be repeated."""
    answer = await gateway.post("/v1/erasures", json={"context": {"customer": customer["id"]}})
    response.status_code = answer.status_code
    return checked(answer)
