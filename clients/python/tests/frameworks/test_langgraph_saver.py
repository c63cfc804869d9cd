"""How the saver stores values: each message once, without secrets, and so that they read as from InMemorySaver."""

import base64
import dataclasses
import random
import re
import zlib
from contextlib import contextmanager
from fractions import Fraction

import pytest
from langchain_core.messages import AIMessage, HumanMessage, RemoveMessage
from langgraph.checkpoint.base import empty_checkpoint
from langgraph.checkpoint.memory import InMemorySaver
from langgraph.checkpoint.serde.encrypted import EncryptedSerializer
from langgraph.checkpoint.serde.jsonplus import JsonPlusSerializer
from langgraph.graph import START, MessagesState, StateGraph
from langgraph.types import Send

import holdfast_agents as hf
from holdfast_agents.langgraph import HoldfastSaver
from holdfast_agents.langgraph._batches import Batch
from holdfast_agents.langgraph._saver import Writer, current_writer

pytestmark = pytest.mark.usefixtures("cluster")

SECRET = "sk-geheim-ä-4711"


class State(MessagesState):
    notes: object


@dataclasses.dataclass
class Login:
    password: str


class Reversing:
    def encrypt(self, plaintext):
        return "reversed", plaintext[::-1]

    def decrypt(self, name, ciphertext):
        return ciphertext[::-1]


@pytest.fixture
def config(name):
    return {"configurable": {"thread_id": name, "checkpoint_ns": ""}}


def one_node(node, saver=None):
    return StateGraph(State).add_node("reply", node).add_edge(START, "reply").compile(saver)


def store(saver, config, value):
    """Stores a checkpoint with this value after the one of `config`, and returns its address."""
    version = {"value": saver.get_next_version(None, None)}
    checkpoint = {**empty_checkpoint(), "channel_values": {"value": value}, "channel_versions": version}
    return saver.put(config, checkpoint, {}, version)


def load(saver, config):
    return saver.get_tuple(config).checkpoint["channel_values"]["value"]


def size(saver, thread):
    return sum(len(key) + len(text) for key, text in saver.thread_map(thread).range())


def unpacked(saver, thread):
    texts = " ".join(text for _, text in saver.thread_map(thread).range())
    found = re.findall(r"(zlib\+)?(?:msgpack|bytes|reversed):([\w+/=]+)", texts)
    return texts.encode() + b"".join((zlib.decompress if z else bytes)(base64.b64decode(data)) for z, data in found)


@contextmanager
def writing(thread, token=1):
    batch = Batch(HoldfastSaver().thread_map(thread), token)
    reset = current_writer.set(Writer(thread, batch, {}, {}, mask=lambda text: text.replace(SECRET, "[secret]")))
    try:
        yield
    finally:
        current_writer.reset(reset)


def any_value(draw, depth=0):
    text = "é( :)" * draw.choice([0, 1, 40, 200])
    if depth == 6 or draw.random() < 0.3:
        return draw.choice([None, True, 1, 1.0, text, text.encode(), (1, text), {2: text}, AIMessage(text, id="1")])
    items = [any_value(draw, depth + 1) for _ in range(draw.randrange(4))]
    named = {f"key {index}": item for index, item in enumerate(items)}
    return draw.choice([items, named, Send("node", named), [text] * 70, list(range(300))])


@pytest.mark.parametrize("seed", range(3))
def test_a_thread_with_forks_and_edits_reads_as_from_memory(seed, config):
    def history(saver):
        draw = random.Random(seed)

        def message(kind, id=None):
            return kind("word " * draw.choice([0, 10, 300]), id=id or str(draw.random()))

        graph = one_node(lambda state: {"messages": [message(AIMessage)], "notes": any_value(draw)}, saver)
        graph.invoke({"messages": [message(HumanMessage) for _ in range(60)]}, config)
        ends = [graph.get_state(config).config]
        for _ in range(20):
            at = draw.choice(ends) if draw.random() < 0.3 else ends[-1]
            ids = [each.id for each in graph.get_state(at).values["messages"]]
            edit = draw.choice(
                [None, None, [message(AIMessage, draw.choice(ids))], [RemoveMessage(draw.choice(ids))]]
                + [[RemoveMessage(id) for id in ids[: len(ids) // 8]]]
            )
            if edit:
                graph.update_state(at, {"messages": edit}, as_node="reply")
            else:
                graph.invoke({"messages": [message(HumanMessage)]}, at)
            ends.append(graph.get_state(config).config)
        return [
            repr((sorted(saved.checkpoint["channel_values"].items()), [write[1:] for write in saved.pending_writes]))
            for saved in saver.list(config)
        ]

    assert history(HoldfastSaver()) == history(InMemorySaver())


@pytest.mark.parametrize("shape", ["node", "subgraph", "send"])
def test_a_thread_has_each_answer_once_and_grows_linearly(shape, config, name):
    saver, sizes = HoldfastSaver(), []

    def reply(state):
        count = len(state["messages"])
        return {"messages": [AIMessage(f"answer {count}." + "x" * 2000, id=f"a{count}")]}

    builder = StateGraph(State).add_node("reply", one_node(reply) if shape == "subgraph" else reply)
    builder.add_conditional_edges(START, lambda state: Send("reply", state) if shape == "send" else "reply")
    graph = builder.compile(saver)
    for turn in range(40):
        graph.invoke({"messages": [HumanMessage("Go on.", id=f"q{turn}")]}, config)
        if turn in (9, 39):
            sizes.append(size(saver, name))
    assert unpacked(saver, name).count(b"answer 1.") == 1
    assert sizes[1] < 5.5 * sizes[0]


def test_a_long_list_is_changed_with_few_bytes_and_read_in_few_round_trips(config, name, monkeypatch):
    saver, items = HoldfastSaver(), [f"{index} " + "x" * 300 for index in range(5000)]
    store(saver, config, items)
    before = size(saver, name)
    changed = [*items[7:2500], "replaced", *items[2501:], "new"]
    store(saver, config, changed)
    assert size(saver, name) - before < 8000

    reads, read = [], hf.Map.read
    monkeypatch.setattr(hf.Map, "read", lambda entries, keys: reads.append(1) or read(entries, keys))
    assert load(saver, config) == changed
    assert len(reads) <= 6


def test_a_former_owner_adds_nothing(config, name):
    saver = HoldfastSaver()
    with writing(name, token=2):
        latest = store(saver, config, ["new" * 200])
    before = saver.thread_map(name).range()
    with writing(name, token=1):
        with pytest.raises(hf.StaleToken):
            store(saver, latest, ["old" * 200])
        with pytest.raises(hf.StaleToken):
            saver.put_writes(latest, [("value", ["old" * 200])], "task")
    assert saver.thread_map(name).range() == before


def test_a_deleted_thread_gets_its_parts_again_and_a_lost_part_is_an_error(config, name):
    saver, items = HoldfastSaver(), [f"{index} " + "x" * 300 for index in range(100)]
    store(saver, config, items)
    saver.delete_thread(name)
    store(saver, config, items)
    assert load(saver, config) == items
    entries = saver.thread_map(name)
    entries.write(delete=[entries.range("part/", limit=1)[0][0]])
    with pytest.raises(hf.Error, match="deleted while it was in use"):
        load(saver, config)


@pytest.mark.parametrize("is_encrypted", [False, True])
def test_secrets_reach_no_value_write_error_or_metadata(is_encrypted, config, name):
    serde = JsonPlusSerializer(allowed_msgpack_modules=True)
    saver = HoldfastSaver(serde=EncryptedSerializer(Reversing(), serde) if is_encrypted else serde)

    def reply(state):
        if "notes" in state:
            raise ValueError(f"wrong key {SECRET}")
        return {"messages": [AIMessage(SECRET * 50)], "notes": {SECRET: [Login(SECRET), SECRET.encode(), {SECRET}]}}

    graph = one_node(reply, saver)
    with writing(name):
        graph.invoke({"messages": [SECRET]}, {**config, "metadata": {"key": SECRET}})
        with pytest.raises(ValueError, match=SECRET):
            graph.invoke({"messages": []}, config)
    stored = unpacked(saver, name)[:: -1 if is_encrypted else 1]
    assert b"wrong key [secret]" in stored and SECRET.encode() not in stored
    assert graph.get_state(config).values["notes"] == {"[secret]": [Login("[secret]"), b"[secret]", {"[secret]"}]}


def test_a_secret_that_only_pickle_can_store_is_refused(config, name):
    saver = HoldfastSaver(serde=JsonPlusSerializer(pickle_fallback=True))
    with writing(name):
        assert load(saver, store(saver, config, [Fraction(1, 3), "x" * 500])) == [Fraction(1, 3), "x" * 500]
        with pytest.raises(hf.Error, match="cannot be masked"):
            store(saver, config, [Fraction(1, 3), SECRET])
