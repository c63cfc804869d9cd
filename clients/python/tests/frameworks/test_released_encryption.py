"""The build reads what each release has encrypted, in the store and in its archive, and can replace its keys."""

import gzip
import json

import pytest
import releases
from archive_support import chat, command, installation
from released_runs import approve
from releases import holdfast
from test_released_postgres import ARCHIVE, restore, write_dump
from test_released_runs import CASES, application, finish

import holdfast_agents as hf

NAME = "encrypted.tar.gz"
ENCRYPTED_CASES = ["booked", "thread", "events", "streamed", "pydantic-ai", "switch-hold", "capped", "undone-partly"]
OLD_KEY, KEY, NEW_KEY = (digit * 64 for digit in "123")
PRIVATE = "zqprivateqz"


@hf.workflow
def unlock(run) -> bool:
    run.ask("go")
    return run.context["pin"] == PRIVATE


def use_memory(folder, tool, **arguments):
    """Returns the journal of an agent that makes this call. The index of facts depends on the encryption key."""
    turns = [{"calls": [{"tool": tool, "arguments": arguments}]}, {"say": "Done."}]
    (folder / "script.json").write_text(json.dumps({"turns": turns}))
    (folder / "clerk.yml").write_text("name: clerk\nmodel: scripted:script.json\ntools: [{memory: notes}]\n")
    holdfast("agent", "run", folder / "clerk.yml", "Go.", "--run-id", tool)
    return str(hf.default_client().journal(tool))


def continue_all(archive, sample, postgres_server, monkeypatch):
    releases.unpack(archive, sample)
    stored = [file.read_bytes() for file in sample.rglob("*.aof")]
    dump = gzip.decompress((sample / ARCHIVE).read_bytes())
    assert stored and not any(PRIVATE.encode() in data for data in [*stored, dump])
    monkeypatch.setenv("HOLDFAST_ENCRYPTION_KEYS", f"{OLD_KEY},{KEY}")
    with installation(postgres_server, monkeypatch, directory=sample / "cluster") as both, application(sample):
        restore(sample / ARCHIVE, both.archive_url, sample)
        holdfast("agent", "archive", "--attach")
        assert command("agent", "export", HOLDFAST_ENCRYPTION_KEYS=KEY)[0] != 0
        assert both.stored("moved") == []
        assert chat.run("second", thread="ann") == ["first", "second"]
        approve("secret")
        assert unlock.run(id="secret")
        assert f"likes {PRIVATE}" in use_memory(sample, "recall", about=PRIVATE)
        for id in (sample / "cases").read_text().split():
            finish(id)
        assert command("agent", "encrypt", HOLDFAST_ENCRYPTION_KEYS=f"{OLD_KEY},{KEY},{NEW_KEY}")[0] == 0
        status, exported = command("agent", "export", HOLDFAST_ENCRYPTION_KEYS=NEW_KEY)
        assert status == 0 and PRIVATE in exported


@pytest.mark.parametrize("archive", releases.files(NAME))
def test_released_encrypted_data_are_readable(archive, postgres_server, monkeypatch, tmp_path):
    continue_all(archive, tmp_path / "sample", postgres_server, monkeypatch)


def test_encrypted_data_of_today_could_be_read(postgres_server, monkeypatch, tmp_path):
    made = tmp_path / "made"
    monkeypatch.setenv("HOLDFAST_ENCRYPTION_KEYS", OLD_KEY)
    with installation(postgres_server, monkeypatch, directory=made / "cluster") as both:
        with application(made):
            chat.run("first", id="moved", thread="ann")
            use_memory(tmp_path, "remember", name="diet", text=f"likes {PRIVATE}")
            both.move()
        monkeypatch.setenv("HOLDFAST_ENCRYPTION_KEYS", f"{OLD_KEY},{KEY}")
        with application(made):
            with pytest.raises(hf.RunWaiting):
                unlock.run(id="secret", secrets={"pin": PRIVATE})
            for id in ENCRYPTED_CASES:
                CASES[id].store(id)
        (made / "cases").write_text("\n".join(ENCRYPTED_CASES))
        write_dump(made / ARCHIVE, "--schema", "holdfast_archive", both.archive_url)
    continue_all(releases.pack(made, NAME, otherwise=tmp_path), tmp_path / "sample", postgres_server, monkeypatch)
