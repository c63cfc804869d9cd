"""The archive in a PostgreSQL as teams have it, and what the doctor and the metrics say of it."""

import re
from concurrent.futures import ThreadPoolExecutor

import pytest
from archive_support import command
from server_pair import talk
from support import PATIENCE, eventually, holdfast, worker
from test_archive import gateway

import holdfast_agents as hf


def test_a_publication_of_all_tables_stops_nothing(pair, name):
    pair.sql("CREATE PUBLICATION everything FOR ALL TABLES")
    talk.run("one", id=name, thread=name)
    assert pair.archive("--keep-for", "1d", "--move", "--older-than", "0s")["archivedRuns"] == 1
    assert pair.client.erase(thread=name).runs == 1 and pair.archive("--attach")["archivedRuns"] == 0


def test_requests_wait_for_a_connection_and_idle_ones_close(pair, name):
    role = name.replace("-", "_")
    pair.sql(f"CREATE ROLE {role} LOGIN CONNECTION LIMIT 1; GRANT ALL ON DATABASE {pair.database} TO {role}")
    url = pair.archive_url.replace("postgres@", f"{role}@")
    pair.archive("--move", HOLDFAST_ARCHIVE=url)

    def connections():
        return pair.sql(f"SELECT count(*) FROM pg_stat_activity WHERE usename = '{role}'")[0][0]

    with hf.Client(archive=url) as client, ThreadPoolExecutor(8) as threads:
        assert set(threads.map(client.info, map(str, range(40)))) == {None}
        eventually(lambda: connections() == 0, pause=0.3)
    pair.sql(f"ALTER ROLE {role} CONNECTION LIMIT -1")
    with hf.Client(archive=url + "&max_connections=2") as client, ThreadPoolExecutor(8) as threads:
        assert set(threads.map(client.info, map(str, range(40)))) == {None} and connections() <= 2
    assert "from 1 to 1000" in command("agent", "list", HOLDFAST_ARCHIVE=url + "&max_connections=0")[1]


def test_a_run_that_cannot_move_is_named_and_holds_up_no_other(pair):
    for id in ("a", "refused", "b", "damaged", "c"):
        talk.run("one", id=id, thread=id)
    pair.sql("ALTER TABLE holdfast_archive.run ADD CONSTRAINT picky CHECK (id <> 'refused')")
    pair.store.client.set("rq:hf:files:damaged", "no hash")
    status, text = command("agent", "archive", "--move", "--older-than", "0s")
    assert status == 1 and "the run refused cannot move" in text and "the run damaged cannot move" in text, text
    assert pair.sql("SELECT id FROM holdfast_archive.run ORDER BY id") == [("a",), ("b",), ("c",)]
    assert "picky" in command("cluster", "doctor")[1]
    pair.sql("ALTER TABLE holdfast_archive.run DROP CONSTRAINT picky")
    pair.store.client.delete("rq:hf:files:damaged")
    assert (pair.move()["archivedRuns"], pair.archive()["stuckItems"]) == (5, 0)


def test_no_part_of_a_password_is_printed(pair):
    """Each URL that libpq can read leads to a socket of the test's folder, or to a port that is no number."""
    nowhere = f"host={pair.folder}"
    for password in ("qqq%zzz", "qqq/zzz", "qqq zzz%", "qqq?zzz", "qqq@zzz", "qqq@[zzz", "qqq:zzz/qqq", "qqq&zzz=qqq"):
        for url in (f"ann:{password}@/shop?{nowhere}", f"ann@/shop?{nowhere}&password={password}"):
            status, text = command("agent", "archive", HOLDFAST_ARCHIVE=f"postgresql://{url}")
            assert status == 69 and "qqq" not in text and "zzz" not in text, text


def test_the_doctor_and_the_metrics_know_the_archive(pair, name, tmp_path):
    def gauges():
        return {
            key: float(value)
            for key, value in re.findall(r"(?m)^holdfast_archive_(\w+) (\S+)", send("all", "/metrics")[1])
        }

    def doctor():
        return command("cluster", "doctor", "--fail-on", "error")

    talk.run("one", id=name, thread=name)
    pair.archive("--move-after", "0s")
    pair.store.client.zincrby("rq:hf:runs:completed", -3_600_000, name)
    dump = pair.dump()
    with gateway(tmp_path, name) as send:
        assert (gauges()["up"], gauges()["backlog_runs"]) == (1, 1) and gauges()["backlog_seconds"] > 3000
        assert "a backlog of 1 run" in doctor()[1]
        pair.move()
        assert gauges() == {"up": 1, "behind": 0, "backlog_runs": 0, "backlog_seconds": 0, "stuck_items": 0}
        assert doctor()[0] == 0
        pair.postgres.stop()
        try:
            status, text = doctor()
            assert status == 69 and "the archive does not answer" in text and gauges()["up"] == 0
            status, text = send("all", f"/v1/runs/{name}")
            assert status == 503 and "the archive does not answer" in text and "the store failed" not in text
        finally:
            pair.postgres.start()
        pair.restore_archive(dump)
        assert (gauges()["up"], gauges()["behind"], doctor()[0]) == (1, 1, 1)


def test_a_named_store_needs_no_cluster_in_the_named_directory(pair, tmp_path):
    (empty := tmp_path / "empty").mkdir()
    for directory in ("", str(empty)):
        for words in ("cluster doctor --fail-on error", "locks list"):
            status, text = command(*words.split(), HOLDFAST_DIR=directory)
            assert status == 0, text


tokens = []


@hf.workflow
def call_shop(run) -> None:
    tokens.append(run.context["token"])
    if tokens[-1] != "new-token":
        raise hf.Refused("not yet")


@hf.workflow
def errand(run) -> None:
    run.child(call_shop)


def test_secrets_expire_in_the_archive_and_a_resumed_run_needs_them_anew(pair, name, monkeypatch):
    def has_secret():
        field = b"\xa7secrets".hex()  # The value is encrypted, so this looks for its name in MessagePack.
        return bool(pair.sql(f"SELECT 1 FROM holdfast_archive.item WHERE position('\\x{field}'::bytea IN head) > 0"))

    def ends(*ids):
        with worker(errand, call_shop):
            return [pair.client.wait(id, timeout=PATIENCE).status for id in ids]

    ids = [errand.start(id=id, secrets={"token": "old-token"}).id for id in (name, f"{name}-cli")]
    assert ends(*ids) == ["failed"] * 2
    assert pair.move()["keepSecretsForSeconds"] == 30 * 86_400 and has_secret()
    pair.sql("UPDATE holdfast_archive.item SET used = used - interval '31 days'")
    assert pair.archive("--keep-secrets-for", "forever", "--move") and has_secret()
    assert pair.archive("--keep-secrets-for", "30d", "--move") and not has_secret()
    with pytest.raises(hf.WrongState, match="have expired in the archive"):
        pair.client.reopen(name)
    errand.start(id=name, secrets={"token": "new-token"})
    pair.client.reopen(name)
    monkeypatch.setenv("TOKEN", "new-token")
    holdfast("agent", "resume", f"{name}-cli", "--detach", "--secret", "token=TOKEN")
    assert ends(*ids) == ["completed"] * 2 and tokens[-2:] == ["new-token"] * 2
