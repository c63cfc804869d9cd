"""The build continues the transaction steps and the outbox of each release, with the application's database."""

import psycopg
import pytest
import released_parked
import released_strict
import released_transactions
import releases
from released_transactions import TABLES
from test_released_postgres import database, restore, write_dump  # noqa: F401
from test_released_runs import opened, servers

from holdfast_agents import postgres

CASES = released_transactions.CASES | released_strict.CASES | released_parked.TRANSACTION_CASES
NAME = "transactions.tar.gz"
DUMP = "shop.sql.gz"
# A strict read knows the name of its database.
SHOP = "released_shop"


def finish_all(archive, directory, url):
    with opened(archive, directory) as ids:
        restore(directory / DUMP, url, directory)
        # The upgrade steps load the schema again.
        with psycopg.connect(url) as connection:
            postgres.install(connection)
        assert ids
        for id in ids:
            CASES[id].finish(id, url)


@pytest.mark.parametrize("archive", releases.files(NAME))
def test_released_transactions_reach_their_ends(archive, database, tmp_path):  # noqa: F811
    finish_all(archive, tmp_path / "sample", database(SHOP))


def test_transactions_of_today_could_be_continued(database, tmp_path):  # noqa: F811
    url = database(SHOP)
    with psycopg.connect(url) as connection:
        postgres.install(connection)
        connection.execute(TABLES)
    made = tmp_path / "made"
    made.mkdir()
    (made / "cases").write_text("\n".join(CASES))
    with servers(made, NAME):
        for id, case in CASES.items():
            case.store(id, url)
    write_dump(made / DUMP, url)
    finish_all(releases.pack(made, NAME, otherwise=tmp_path), tmp_path / "sample", database(SHOP))
