"""The build uses what each release has stored in PostgreSQL: a library, an archive, and the keys of `guard`."""

import gzip
import json
import shutil
import uuid
from pathlib import Path
from types import SimpleNamespace

import psycopg
import pytest
import releases
from archive_support import chat, command, effects, installation, mended
from releases import holdfast, output

import holdfast_agents as hf
from holdfast_agents import postgres

NAME = "postgres.sql.gz"
ARCHIVE = "archive.sql.gz"
BOTH = "store-and-archive.tar.gz"


def program(name):
    """That of the server which the fixture `postgresql` starts."""
    return max(Path("/usr/lib/postgresql").glob(f"*/bin/{name}"), default=shutil.which(name))


def holder(token):
    return SimpleNamespace(name="account/7", token=token, ttl=60)


@pytest.fixture
def database(postgresql):
    """Makes an empty database, and returns its URL."""

    def make(name=None):
        name = name or f"released_{uuid.uuid4().hex}"
        with psycopg.connect(host=postgresql, port=5432, user="postgres", autocommit=True) as connection:
            connection.execute(f"DROP DATABASE IF EXISTS {name} WITH (FORCE)")
            connection.execute(f"CREATE DATABASE {name}")
        return f"postgresql:///{name}?host={postgresql}&port=5432&user=postgres"

    return make


def add(url, file, text):
    file.write_text(text)
    holdfast("documents", "add", "manuals", file, "--library", url)


def search(url, question):
    """The documents of the passages that are found, by their texts."""
    found = json.loads(holdfast("documents", "search", "manuals", question, "--library", url, "--json"))
    return {passage["text"]: passage["document"] for passage in found}


def record(name, directory, *source):
    return write_dump(releases.file_to_record(name, otherwise=directory), *source)


def write_dump(dump, *source):
    lines = output(program("pg_dump"), "--no-owner", *source).splitlines(keepends=True)
    # An older psql does not know these commands.
    script = "".join(line for line in lines if not line.startswith(("\\restrict", "\\unrestrict")))
    dump.write_bytes(gzip.compress(script.encode(), mtime=0))
    return dump


def restore(dump, url, directory):
    script = directory / "dump.sql"
    script.write_bytes(gzip.decompress(dump.read_bytes()))
    output(program("psql"), "--no-psqlrc", "--set=ON_ERROR_STOP=1", f"--file={script}", url)
    return url


def check(url, directory):
    holdfast("documents", "remove", "manuals", search(url, "descaling")["Descale it every month."], "--library", url)
    add(url, directory / "filter.md", "Rinse it every week.\n")
    assert set(search(url, "descaling rinsing warranty")) == {"Rinse it every week.", "The warranty lasts two years."}
    with psycopg.connect(url) as connection:
        postgres.install(connection)
        connection.commit()
        with pytest.raises(hf.StaleToken), connection.transaction():
            postgres.guard(connection, holder(4))
        with connection.transaction():
            assert postgres.guard(connection, holder(6), key="refund", request=[7]) == postgres.Guarded(False, "paid")


@pytest.mark.parametrize("dump", releases.files(NAME))
def test_a_released_database_is_usable(dump, database, tmp_path):
    check(restore(dump, database(), tmp_path), tmp_path)


def test_a_release_of_today_could_be_restored(database, tmp_path):
    url = database()
    add(url, tmp_path / "machine.md", "# Machine\n\nDescale it every month.\n")
    add(url, tmp_path / "terms.txt", "The warranty lasts two years.\n")
    with psycopg.connect(url) as connection:
        postgres.install(connection)
        postgres.guard(connection, holder(5), key="refund", request=[7])
        postgres.remember(connection, "refund", "paid")
    dump = record(NAME, tmp_path, url)
    check(restore(dump, database(), tmp_path), tmp_path)


@pytest.mark.parametrize("dump", releases.files(NAME)[:1])
def test_a_build_that_forgets_the_fences_is_found(dump, database, tmp_path, monkeypatch):
    schema = postgres.schema()
    monkeypatch.setattr(postgres, "schema", lambda: f"DROP SCHEMA holdfast CASCADE; {schema}")
    with pytest.raises(pytest.fail.Exception, match="DID NOT RAISE"):
        check(restore(dump, database(), tmp_path), tmp_path)


def test_a_backup_of_an_archive_serves_a_new_store(postgres_server, monkeypatch, tmp_path):
    with installation(postgres_server, monkeypatch) as both:
        with pytest.raises(ValueError, match="not yet"):
            chat.run("first", fails=True, id="backed-up", thread="ann")
        both.move()
        today = record(ARCHIVE, tmp_path, "--schema", "holdfast_archive", both.archive_url)
    mended.add("backed-up")
    for dump in {today, *releases.FOLDERS.glob(f"*/{ARCHIVE}")}:
        with installation(postgres_server, monkeypatch) as both:
            restore(dump, both.archive_url, tmp_path)
            holdfast("agent", "archive", "--attach")
            assert [run.id for run in both.client.runs(thread="ann", status="failed")] == ["backed-up"]
            both.client.reopen("backed-up")
            assert chat.run("first", fails=True, id="backed-up", thread="ann") == ["first"]
            assert chat.run("second", thread="ann") == ["first", "second"]
            assert both.move()["archivedRuns"] == 2


def continue_both(sample, directory, postgres_server, monkeypatch):
    releases.unpack(sample, directory)
    with installation(postgres_server, monkeypatch, directory=directory / "cluster") as both:
        restore(directory / ARCHIVE, both.archive_url, directory)
        # The sample's server gets another port, which makes it a copy. 0.3.0 has not recorded its server.
        if sample.parent.name != "b0af2a0b":
            holdfast("agent", "archive", "--attach")
        effects.clear()
        assert both.stored("moved") == [] and len(both.client.runs(status="completed")) == 2
        assert chat.run("first", id="moved", thread="ann") == ["first"]
        assert chat.run("first", id="stayed", thread="bob") == ["first"]
        assert effects == []
        assert chat.run("second", thread="ann") == ["first", "second"]
        with hf.lock("order/ann") as lease:
            assert lease.token > lease.read()
        assert both.move()["archivedRuns"] == 3
        has_no_age = "--keep-secrets-for" in command("cluster", "doctor")[1]
        assert has_no_age == (sample.parent.name == "b0af2a0b") == ("keepSecretsForSeconds" not in both.move())


@pytest.mark.parametrize("sample", releases.files(BOTH))
def test_a_released_store_goes_on_with_its_archive(sample, postgres_server, monkeypatch, tmp_path):
    continue_both(sample, tmp_path / "sample", postgres_server, monkeypatch)


def test_a_store_of_today_could_go_on_with_its_archive(postgres_server, monkeypatch, tmp_path):
    made = tmp_path / "made"
    with installation(postgres_server, monkeypatch, directory=made / "cluster") as both:
        chat.run("first", id="moved", thread="ann")
        both.move()
        chat.run("first", id="stayed", thread="bob")
        with hf.lock("order/ann") as lease:
            lease.write(lease.token)
        write_dump(made / ARCHIVE, "--schema", "holdfast_archive", both.archive_url)
        # A sample is opened years after it was made.
        with both.redis as store:
            for key in store.scan_iter():
                store.persist(key)
    continue_both(releases.pack(made, BOTH, otherwise=tmp_path), tmp_path / "sample", postgres_server, monkeypatch)
