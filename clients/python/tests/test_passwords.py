"""An option for a password never goes unnoticed."""

import json

import pytest
from support import PATIENCE, holdfast

from holdfast_agents._program import find_program


@pytest.mark.parametrize(
    ("url", "words"),
    [
        (None, "--store-password-file is not used, because the local cluster has no password"),
        ("redis://default:any@", "--store-password-file is not used, because the URL has a password"),
        ("redis://", "cannot be read"),
    ],
)
def test_a_worker_says_what_became_of_its_password_file(launch, name, tmp_path, url, words):
    server = json.loads(holdfast("cluster", "status", "--json"))["store"]["server"]
    store = ["--store", url + server] if url else []
    worker = launch(find_program(), "worker", name, "--burst", "--store-password-file", tmp_path / "none", *store)
    assert worker.communicate(timeout=PATIENCE)[0].count(words) == 1
    assert (worker.returncode == 0) == ("not used" in words)
