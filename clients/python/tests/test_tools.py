"""Agent files whose tools are Python functions."""

import json
import sys
from pathlib import Path

import pytest
from support import PATIENCE, state

import holdfast_agents as hf
from holdfast_agents._program import find_program

APPS = Path(__file__).parent / "apps"


@pytest.fixture
def agent(launch, tmp_path, name):
    """Runs an agent whose model makes these calls, each with what it expects of the result."""

    def run(*calls, **fields):
        turns, expected = [], {}
        for tool, arguments, result in calls:
            turns.append({"calls": [{"tool": tool, "arguments": arguments}]} | expected)
            expected = {"expect": result}
        (tmp_path / "script.json").write_text(json.dumps({"turns": [*turns, {"say": "done"} | expected]}))
        tools = [{"python": "shop.tools"} | fields]
        file = {"name": "clerk", "model": "scripted:script.json", "context": ["customer"], "tools": tools}
        (tmp_path / "agent.yml").write_text(json.dumps(file))
        if not (tmp_path / "shop").exists():
            (tmp_path / "shop").symlink_to(APPS / "shop")
        options = ("--run-id", name, "--context", "customer=ada")
        process = launch(find_program(), "agent", "run", tmp_path / "agent.yml", "go", *options)
        return process.communicate(timeout=PATIENCE)[0], process.returncode

    return run


def test_arguments_are_built_and_checked_in_one_warm_process(agent, client, effects, name):
    parcel = {"to": {"street": {"number": 5}}, "items": [{"name": "cup"}], "speed": "fast"}
    output, status = agent(
        ("quote", parcel, "5 1 FAST kg"),
        ("quote", parcel | {"to": {"street": {"number": 0}}}, "greater than 0"),
        ("quote", parcel | {"items": [{"name": 7}]}, "items[0].name must be of the type str"),
        ("quote", parcel | {"unit": "lb"}, "5 1 FAST lb"),
    )
    assert status == 0, output
    first, second = effects.lines()
    assert first == second
    assert [event.data for event in client.stream(name) if event.kind == "custom"] == ["kg", "lb"]


def test_a_call_has_its_lock_approval_key_and_context(agent, client, effects, name):
    calls = [("refund", {"order": name, "cents": 99}, "refunded"), ("refund", {"order": name}, "refunded")]
    output, status = agent(*calls, fixed={"customer": "{context.customer}"})
    assert status == 77, output
    assert effects.lines() == [f"refund ada 99 {name}:1:0 True {{'customer': 'ada'}}"]
    client.approve(*client.questions(name))
    assert agent(*calls, fixed={"customer": "{context.customer}"})[1] == 0
    assert effects.lines()[1].startswith(f"refund ada 500 {name}:2:0")


def test_a_tool_is_looked_up_after_its_process_has_died(agent, effects, name):
    output, status = agent(("ship", {"order": "7"}, "with this result:\nparcel 7"))
    assert (status, effects.lines()) == (0, [f"shipped {name}:1:0"]), output


def test_no_write_rests_on_a_stale_read(agent, effects, name):
    output, status = agent(
        ("sell", {"item": name, "left": 9}, "you have not read"),
        ("count", {"item": name}, "1"),
        ("sell", {"item": name, "left": 0}, "Read it again with count"),
        ("count", {"item": name}, "2"),
        ("sell", {"item": name, "left": -1}, "changed after you read it"),
        ("sell", {"item": name, "left": 1}, "sold"),
    )
    assert status == 0, output
    assert effects.lines("sell") == ["sell 1"]


def test_a_process_that_dies_or_hangs_is_replaced(agent, effects, name):
    output, status = agent(("flaky", {}, "works"))
    assert status == 0, output
    keys, pids = zip(*(line.split()[1:] for line in effects.lines()), strict=True)
    assert set(keys) == {f"{name}:1:0"}
    assert len(set(pids)) == 3
    assert all(state(pid) in "XZ" for pid in pids[:-1])


def test_an_exception_asks_a_person_with_its_traceback(agent, client, effects, name):
    assert agent(("mail", {}, "sent"))[1] == 77
    assert 'raise ConnectionError("no receipt")' in client.questions(name)[0].message
    assert effects.lines() == ["mail"]


@pytest.mark.parametrize(
    ("fields", "complaint"),
    [
        ({"approve": ["refnud"]}, "did you mean 'refund'"),
        ({"python": "shop.missing"}, "No module named 'shop.missing'"),
        ({"python": "shop/tools.py"}, "the name of a module is expected"),
    ],
)
def test_a_mistake_in_the_file_is_named(agent, fields, complaint):
    output, status = agent(**fields)
    assert status != 0
    assert complaint in output


def test_the_schema_comes_from_the_hints(monkeypatch):
    monkeypatch.setattr(sys, "path", [str(APPS), *sys.path])
    from shop.tools import quote

    schemas = {parameter["name"]: parameter["schema"] for parameter in quote._describe()["parameters"]}
    assert schemas["to"]["properties"]["street"]["properties"]["number"]["exclusiveMinimum"] == 0
    assert schemas["items"]["items"]["required"] == ["name"]
    assert schemas["speed"] == {"type": "string", "enum": ["slow", "fast"]}
    assert schemas["unit"] == {"type": "string", "enum": ["kg", "lb"], "description": "Of weights", "default": "kg"}

    def vague(anything):
        """Lacks a hint."""

    with pytest.raises(hf.Invalid, match="anything of the tool vague needs a type hint"):
        hf.tool(vague)._describe()
