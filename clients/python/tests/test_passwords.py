"""An option for a password never goes unnoticed."""

import pytest
from support import PATIENCE, store_url

from holdfast_agents._program import find_program


@pytest.mark.parametrize(
    ("url", "words"),
    [
        (None, "--store-password-file is not used, because the local cluster has its own password"),
        ("redis://{login}@{server}", "--store-password-file is not used, because the URL has a password"),
        ("redis://{server}", "cannot be read"),
    ],
)
def test_a_worker_says_what_became_of_its_password_file(launch, name, tmp_path, url, words):
    login, _, server = store_url().removeprefix("redis://").partition("@")
    store = ["--store", url.format(login=login, server=server)] if url else []
    worker = launch(find_program(), "worker", name, "--burst", "--store-password-file", tmp_path / "none", *store)
    assert worker.communicate(timeout=PATIENCE)[0].count(words) == 1
    assert (worker.returncode == 0) == ("not used" in words)
