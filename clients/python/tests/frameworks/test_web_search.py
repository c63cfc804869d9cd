"""Seeded acts of a customer. Afterwards the next message is answered, no effect has doubled, and the page and the model
agree. HOLDFAST_SEEDS says how many sequences each shop gets in each protocol."""

import copy
import os
import random
from collections import Counter

import pydantic_ai
import pytest
from pydantic_ai.models.openai import OpenAIChatModel
from pydantic_ai.ui.ag_ui import AGUIAdapter
from pydantic_ai.ui.vercel_ai import VercelAIAdapter
from starlette.applications import Starlette
from starlette.routing import Route
from support import eventually
from web_pages import PAGES, new_id
from web_shop import FRAMEWORKS, decide, listening

from holdfast_agents.web._chat import NOTE

SEEDS = range(int(os.environ.get("HOLDFAST_SEEDS", "1")))
SHOPS = [*FRAMEWORKS, *(f"asking_{framework}" for framework in FRAMEWORKS)]
MESSAGES = ["hello", "pay r", "refund r", "pay refund r", "forbidden", "pay doomed"]
PLAIN_ACTS = ["write", "write", "edit", "regenerate", "resend", "answer", "answer", "open_tab", "switch_tab"]
ACTS = [*PLAIN_ACTS, "load", "stop", "leave"]
SUCCESSES = ("pay done", "refund done", "was made and succeeded")


class Customer:
    def __init__(self, page, seed, effects=None, messages=MESSAGES):
        self.page = page
        self.dice = random.Random(seed)
        self.effects = effects
        self.messages = messages
        self.other = None
        self.acts = []
        self.approved = set()

    def play(self, acts):
        self.write()
        for act in self.dice.choices(acts, k=9):
            self.acts.append(act)
            getattr(self, act)()
        print(self.acts)
        return self

    def text(self):
        self.acts.append(text := f"{self.dice.choice(self.messages)}{len(self.acts):02}")
        return text

    def turn(self):
        return int(self.dice.random() ** 0.5 * len(self.page.user_places()))

    def write(self):
        self.page.write(self.text()).send()

    def edit(self):
        self.page.edit(self.text(), self.turn()).send()

    def regenerate(self):
        self.page.regenerate(self.turn()).send()

    def resend(self):
        self.page.resend()

    def answer(self):
        approves = self.dice.random() < 0.7
        if not self.page.questions() and ("interrupt", None) not in self.page.shown():
            self.page.write(f"refund r{len(self.acts):02}").send()
        if approves:
            self.approved.add(self.page.turns()[-1][0].split()[-1])
        assert decide(self.page, approves).send().is_at_rest()

    def open_tab(self):
        self.other = copy.deepcopy(self.page)

    def switch_tab(self):
        self.page, self.other = self.other or copy.deepcopy(self.page), self.page

    def load(self):
        self.page.load()

    def stop(self):
        self.page.stop()

    def leave(self):
        """Closes the tab in the middle of an answer, perhaps after Stop."""
        reference = f"held{len(self.acts):02}"
        self.page.write(f"pay {reference}").send(until=self.dice.choice([self.page.shown, self.page.own_events]))
        if self.dice.random() < 0.5:
            self.stop()
        self.effects.add(f"release {reference}")
        if self.dice.random() < 0.5:
            eventually(lambda: self.page.load().status != "running", pause=0.05)


def turns_of(messages):
    """A model's conversation in the form of `Page.turns`, without the notes."""
    results = {message.call_id: message.text for message in messages}
    turns = []
    for message in messages:
        if message.role == "user" and not message.text.startswith(NOTE):
            turns.append((message.text, []))
        elif message.role == "assistant":
            calls = [(call["tool"], results[call["id"]]) for call in message.calls]
            turns[-1][1].extend([message.text, *calls] if message.text else calls)
    return turns


def meaning(shown):
    """The page and the model get other words for a call that has no result."""
    return [
        each.strip() if isinstance(each, str) else (each[0], any(word in each[1] for word in SUCCESSES))
        for each in shown
    ]


@pytest.mark.parametrize("protocol", PAGES)
@pytest.mark.parametrize("shop", SHOPS)
@pytest.mark.parametrize("seed", SEEDS)
def test_no_sequence_of_acts_ends_a_chat(site, effects, shop, protocol, seed):
    customer = Customer(site.page(shop, protocol), f"{shop} {protocol} {seed}", effects).play(ACTS)
    read = site.probe(customer.page)
    known = turns_of(read)
    written = [text for text, _ in customer.page.turns()[:-1] if not text.startswith("forbidden")]
    loaded = customer.page.load().turns()[:-1]
    assert written == [text for text, _ in known] == [text for text, _ in loaded]
    for (text, remembered), (_, shown) in zip(known, loaded, strict=True):
        # Of a failed turn, the model has only the note.
        assert meaning(remembered) == ([] if "doomed" in text else meaning(shown))

    made = Counter(tuple(line.split()[:2]) for line in effects.lines() if not line.startswith("release"))
    claimed = {(text.split()[-1], each[0]) for text, shown in known for each in meaning(shown) if each[-1] is True}
    notes = [line for message in read if message.text.startswith(NOTE) for line in message.text.splitlines()]
    assert claimed <= made.keys()
    for (reference, tool), count in made.items():
        assert count == 1 and (tool != "refund" or reference in customer.approved)
        assert (reference, tool) in claimed or any(reference in line and f"{tool} done" in line for line in notes)


@pytest.fixture(scope="module")
def plain(site):
    """The address of the shop behind Pydantic AI's own adapters, and a list of its effects."""
    made = []

    def pay(reference: str):
        made.append((reference, "pay"))
        return "pay done"

    def refund(reference: str):
        made.append((reference, "refund"))
        return "refund done"

    tools = [pay, pydantic_ai.Tool(refund, requires_approval=True)]
    agent = pydantic_ai.Agent(OpenAIChatModel("m"), tools=tools, output_type=[str, pydantic_ai.DeferredToolRequests])

    async def chat(request):
        if request.path_params["protocol"] == "ag_ui":
            return await AGUIAdapter.dispatch_request(request, agent=agent)
        return await VercelAIAdapter.dispatch_request(request, agent=agent, sdk_version=6)

    with listening(Starlette(routes=[Route("/{protocol}", chat, methods=["POST"])])) as address:
        yield address, made


@pytest.mark.parametrize("protocol", PAGES)
@pytest.mark.parametrize("seed", SEEDS)
def test_the_model_reads_the_same_conversation_as_behind_the_adapter_of_pydantic_ai(
    site, plain, effects, protocol, seed
):
    """That adapter stores nothing. So it has no history and no Stop, and cannot know what another tab has closed."""
    address, made = plain
    made.clear()
    acts = [act for act in PLAIN_ACTS if "tab" not in act]
    pages = [site.page("asking_pydantic_ai", protocol), PAGES[protocol](f"{address}/{protocol}")]
    ours, theirs = (turns_of(site.probe(Customer(page, seed, messages=MESSAGES[:4]).play(acts).page)) for page in pages)
    assert [(text, meaning(shown)) for text, shown in ours] == [(text, meaning(shown)) for text, shown in theirs]
    # It repeats the effects of a request that is resent or regenerated.
    assert sorted(tuple(line.split()[:2]) for line in effects.lines()) == sorted(set(made))
    # It also sends a rejected message to the provider again, until the user edits that message.
    errors = [page.write("forbidden").send().write(new_id()).send().error for page in pages]
    assert errors[0] is None and errors[1] is not None
