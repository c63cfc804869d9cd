"""No switch and no cap is loosened by accident."""

import json
from urllib.parse import urlencode

import pytest
from pages import dashboard, texts
from support import PATIENCE, eventually, holdfast, store, worker

import holdfast_agents as hf


def bound(controls):
    return [cap.most for cap in controls.status().caps]


def test_a_program_does_not_loosen_the_cap_of_an_operator(controls, name):
    def operator(most):
        return holdfast("effects", "cap", name, "--agent", name, "--most", str(most), "--within", "1h")

    def program(most, within=3600):
        return controls.cap(name, most, agent=name, within=within)

    program(100)
    assert "100 calls within 1 h" in operator(5)
    assert "stays at 5 calls" in program(100).warnings[0]
    assert "stays at 5 calls" in program(5, within=60).warnings[0]
    assert bound(controls) == [5]
    operator(100)
    program(100)
    assert (program(200).previous.most, bound(controls)) == (100, [200])


def test_the_status_marks_a_bound_that_matches_no_served_tool(controls, name):
    controls.cap(name, 1, tool=name, within=60)
    assert f"the cap {name} may match nothing" in controls.status().warnings[0]
    with worker(hf.tool(name=name, undo=lambda: None)(lambda: None)):
        eventually(lambda: not controls.status().warnings)
    store("ZADD", "rq:hf:tools", "1", name, "1000", "its successor")
    assert "no longer declare" in controls.status().warnings[0]


@pytest.fixture
def post(cluster):
    with dashboard() as page:
        yield lambda path, **form: " ".join(texts(page(path, urlencode(form).encode() if form else None)))


def test_the_form_counts_a_sum_and_confirms_another_bound(controls, name, post):
    cap = {"name": name, "tool": name, "measure": "calls", "sum": "cents", "within": "1h"}
    post("/effects/caps", **cap, most=100)
    hf.run_sync(name, lambda run: [run.step(lambda cents: None, cents, name=name) for cents in (30, 40)])
    assert "70 of cents" in post(f"/effects?tool={name}")
    question = post("/effects/caps", **cap, most=900)
    assert "100 of cents" in question and "900 of cents" in question
    assert "Nothing has changed" in post(f"/effects/caps/{name}/remove", go=1)
    assert bound(controls) == [100]
    post("/effects/caps", **cap, most=900, confirmed=1)
    assert bound(controls) == [900]


def test_a_hold_shows_everywhere_and_allow_shows_what_it_releases(controls, name, post):
    assert "This reaches every run" in post("/effects/switches", setting="hold")
    assert not controls.status().switches
    post("/effects/switches", setting="hold", agent=name)
    flow = hf.Workflow(lambda run: run.step(lambda cents: None, 4711, name="pay"), name=name)
    with worker(flow):
        handle = flow.start()
        eventually(lambda: controls.status().held)
        assert all(f"hold for the agent {name}" in post(path) for path in ("/", "/runs", "/jobs", f"/runs/{handle.id}"))
        question = post("/effects/switches", setting="allow", scope=json.dumps({"agent": name}))
        assert "This releases 1 held call" in question and "4711" in question
        assert "4711" in holdfast("effects", "allow", "--agent", name)
        handle.result(PATIENCE)
