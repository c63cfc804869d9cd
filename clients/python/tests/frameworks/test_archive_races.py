"""A process is held before each of its steps, while others resume, erase and start the same runs."""

import itertools
import os

import pytest
from archive_support import Holder, chat, command, effects, mended
from support import PATIENCE, holdfast, worker

import holdfast_agents as hf


def failed_chat(name):
    with pytest.raises(ValueError, match="not yet"):
        chat.run("first", fails=True, id=name, thread=name, context={"customer": name})


def resume(name):
    mended.add(name)
    hf.default_client().reopen(name)
    assert chat.run("first", fails=True, id=name, thread=name, context={"customer": name}) == ["first"]


def assert_whole(both, name, status):
    assert [(run.id, run.status) for run in both.client.runs(thread=name)] == [(name, status)]
    assert both.client.journal(name)[-1]["kind"] == "finished" and effects.count(name) == 1
    with pytest.raises(hf.OtherRequest):
        chat.start("other", id=name)


def assert_gone(both, name):
    assert both.client.info(name) is None and not both.client.runs(thread=name)
    assert not list(both.client.map(f"langgraph/thread/{name}").range())
    assert both.stored(name) == [] and both.rows(name) == 0


def race_the_mover(both, name, place, ending, without=b""):
    """Returns False if the mover has fewer steps."""
    resting, resumed, erased = (f"{name}-{place}-{ending}-{word}" for word in ("resting", "resumed", "erased"))
    for one in (resting, resumed, erased):
        failed_chat(one)
    holder = Holder(both, [resting], place, without)
    with holder.running("agent", "archive", "--move", "--older-than", "0s") as mover:
        if not holder.is_holding.is_set():
            return False
        resume(resumed)
        both.client.erase(context={"customer": erased})
        if ending == "killed":
            mover.kill()
        if ending == "outage":
            both.postgres.stop()
        holder.released.set()
        mover.wait(PATIENCE)
        if ending == "outage":
            both.postgres.start()
    for _ in ("as the mover has left them", "after another mover"):
        assert_whole(both, resting, "failed")
        assert_whole(both, resumed, "completed")
        assert_gone(both, erased)
        both.move()
    assert both.stored(name) == []
    for one in (resting, resumed):
        assert chat.run("second", thread=one) == ["first", "second"]
    both.move()
    return True


@pytest.mark.parametrize("seed", range(min(3, int(os.environ.get("HOLDFAST_SEEDS", "1")))))
def test_a_mover_that_is_stopped_at_any_step_loses_nothing_and_brings_nothing_back(archived, name, seed):
    """With HOLDFAST_SEEDS=3, each step meets each ending."""
    archived.move()
    endings = itertools.islice(itertools.cycle(["killed", "late", "outage"]), seed, None)
    steps = next(place for place, ending in enumerate(endings) if not race_the_mover(archived, name, place, ending))
    assert steps >= 9, "each of three kinds is read, written and deleted"


def test_without_its_fence_the_archive_takes_the_late_write_of_an_erased_run(archived, name):
    archived.move()
    source = archived.sql("SELECT pg_get_functiondef('holdfast_archive.write'::regproc)")[0][0]
    guard = "given.token > coalesce((SELECT token FROM fence WHERE bucket = bucket(given.key)), 0)"
    assert guard in source
    archived.sql(source.replace(guard, "true"))
    with pytest.raises(AssertionError, match="erased"):
        race_the_mover(archived, name, 1, "late")


def test_without_its_check_the_mover_deletes_a_run_that_has_gone_on(archived, name):
    archived.move()
    guard = b"and redis.sha1hex(headOf(kind, name)) == ARGV[at + 2]"
    with pytest.raises(AssertionError, match="resumed"):
        race_the_mover(archived, name, 1, "late", without=guard)


def race_a_restore(both, name, place, without=b""):
    failed_chat(name)
    both.move()
    holder = Holder(both, [name], place, without)
    with holder.running("agent", "cancel", name) as process:
        both.client.erase(thread=name)
        holder.released.set()
        process.wait(PATIENCE)
    assert_gone(both, name)
    return holder.is_holding.is_set()


def race_a_start(both, name, place, agent, without=b""):
    """Another process starts the id, and its run ends and moves, while the first one knows the id as free."""
    holder = Holder(both, [name], place, without)
    with holder.running("agent", "run", agent, "Pay.", "--run-id", name, "--detach") as process:
        if both.client.info(name):
            return False
        chat.run("first", id=name, thread=name)
        both.move()
        holder.released.set()
        process.wait(PATIENCE)
    info = both.client.info(name)
    assert info and info.status == "completed", "the id has started twice, or its run is hidden"
    return True


def sweep(race, both, name, **options):
    """Returns the number of the steps."""
    return next(place for place in itertools.count() if not race(both, f"{name}-{place}-", place, **options))


STAMP = b"or question[5] ~= ARGV[4]"


def test_a_late_restore_brings_no_erased_run_back(archived, name):
    assert sweep(race_a_restore, archived, name) >= 3
    with pytest.raises(AssertionError, match="mutant"):
        sweep(race_a_restore, archived, f"{name}-mutant", without=STAMP)


def test_a_late_start_finds_the_run_that_has_moved_meanwhile(archived, name, tmp_path):
    (tmp_path / "script.json").write_text('{"turns": [{"say": "Paid."}]}')
    (agent := tmp_path / "clerk.yml").write_text("name: clerk\nmodel: scripted:script.json\n")
    assert sweep(race_a_start, archived, name, agent=agent) >= 3
    with pytest.raises(AssertionError, match="twice"):
        sweep(race_a_start, archived, f"{name}-mutant", agent=agent, without=STAMP)


def test_only_work_that_needs_the_archive_fails_without_it(archived, name):
    client = archived.client
    chat.run("first", id=name, thread=name)
    archived.move()

    @hf.workflow
    def parent(run) -> int:
        return run.child(child) + run.receive("more")

    @hf.workflow
    def child(run) -> int:
        return run.step(int, "1")

    archived.postgres.stop()
    try:
        with worker(parent, child):
            handle = parent.start()
            handle.send("more", 2)
            assert handle.result(PATIENCE) == 3 and not client.runs(status="waiting")
        for request in (lambda: client.info(name), lambda: chat.start("x", id=name), lambda: client.erase(thread=name)):
            with pytest.raises(hf.Unavailable, match="the archive does not answer"):
                request()
        assert command("agent", "show", name)[0] == 69
    finally:
        archived.postgres.start()
    assert client.info(name).status == "completed"


def test_a_process_without_the_archive_or_with_another_one_says_so(archived, name):
    chat.run("first", id=name, thread=name)
    archived.move()
    archived.sql(f"CREATE DATABASE {archived.database}_other")
    other = archived.archive_url.replace(archived.database, f"{archived.database}_other")
    for url, sentence in (("", "set HOLDFAST_ARCHIVE"), (other, "the store has another archive")):
        for words in (["show", name], ["list"], ["cancel", name], ["delete", name], ["erase", "--thread", name]):
            status, output = command("agent", *words, HOLDFAST_ARCHIVE=url)
            assert status != 0 and sentence in output, output
    holdfast("agent", "archive", "--detach")
    assert command("agent", "archive", HOLDFAST_ARCHIVE=other)[0] == 0


def test_an_emptied_store_must_be_attached_and_then_shuts_the_former_out(archived, name):
    chat.run("first", id=name, thread=name)
    archived.move()
    with archived.redis as store:
        store.flushall()
    with pytest.raises(hf.Unavailable, match="this store is empty"):
        chat.start("other", id=name)
    holdfast("agent", "archive", "--attach")
    with pytest.raises(hf.OtherRequest):
        chat.start("other", id=name)
    assert list(archived.client.map(f"langgraph/thread/{name}").range()) == [("first", "first")]
    second = {"HOLDFAST_STORE": archived.store_url + "/1"}
    status, output = command("agent", "show", name, **second)
    assert status != 0 and "the archive belongs to the store at" in output
    assert command("agent", "archive", "--attach", **second)[0] == 0 == command("agent", "show", name, **second)[0]
    assert "the archive belongs to the store at" in command("agent", "show", name)[1]


def test_an_archive_that_has_lost_commits_is_noticed(archived, name):
    chat.run("first", id=name, thread=name)
    archived.move()
    archived.sql("UPDATE holdfast_archive.archive SET written = written - 1")
    for words in ([], ["--move"]):
        assert "the archive has lost runs" in command("agent", "archive", *words)[1]
    assert command("agent", "archive", "--attach", "--move")[0] == 0


def test_a_deletion_is_confirmed_only_when_the_archive_has_made_it(archived, name):
    chat.run("first", id=name, thread=name)
    archived.move()
    archived.sql("ALTER FUNCTION holdfast_archive.discard RENAME TO broken")
    with pytest.raises(hf.Unavailable, match="the archive has failed"):
        archived.client.delete(name)
    archived.sql("ALTER FUNCTION holdfast_archive.broken RENAME TO discard")
    assert not archived.client.delete(name) and archived.sql("SELECT id FROM holdfast_archive.run") == []


def test_a_restored_store_lists_its_own_state_of_a_run(archived, name):
    failed_chat(name)
    with archived.redis as store:
        keys = archived.stored(name)
        for key in keys:
            store.copy(key, f"backup:{key}")
        resume(name)
        archived.move()
        for key in keys:
            store.rename(f"backup:{key}", key)
    assert archived.client.info(name).status == "failed" and not archived.client.runs(status="completed")


def test_a_detached_archive_comes_back_only_on_request(archived, name):
    chat.run("first", id=name, thread=name)
    archived.move()
    holdfast("agent", "archive", "--detach")
    for words in (["show", name], ["list"], ["archive", "--move"]):
        status, output = command("agent", *words)
        assert status != 0 and "was detached from this archive" in output, output
    assert command("agent", "list", HOLDFAST_ARCHIVE="")[0] == 0
    holdfast("agent", "archive", "--attach")
    assert archived.client.info(name).status == "completed"
