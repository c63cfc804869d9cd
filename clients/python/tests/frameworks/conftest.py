import os
import sys
from contextlib import ExitStack

import pytest

# No framework may send traces or look for updates.
os.environ.update(OPENAI_AGENTS_DISABLE_TRACING="1", LANGSMITH_TRACING="false", PYDANTIC_AI_NO_BANNER="1")
os.environ.update(OPENAI_BASE_URL="http://127.0.0.1:1/v1", OPENAI_API_KEY="none", NO_PROXY="127.0.0.1")


@pytest.fixture
def scripted(monkeypatch):
    """Starts scripted models, at which clients of OpenAI's API then point."""
    from holdfast_agents.testing import ScriptedModel

    with ExitStack() as models:

        def start(script, **options):
            model = models.enter_context(ScriptedModel(script, **options))
            for variable, value in model.environment.items():
                monkeypatch.setenv(variable, value)
            return model

        yield start


@pytest.fixture(autouse=True)
def own_runners():
    """The table of a runner holds for the SDK's plain Runner until the garbage collector has found that runner."""
    if module := sys.modules.get("holdfast_agents.openai_agents._plain_calls"):
        module.tables.clear()


@pytest.fixture(scope="session")
def postgres_server():
    from postgres_server import running_postgres

    with running_postgres() as server:
        yield server


@pytest.fixture(scope="session")
def postgresql(postgres_server):
    """The directory of the socket of a server of our own, with the schema holdfast."""
    from holdfast_agents import postgres

    with postgres_server.connect() as connection, connection.transaction():
        postgres.install(connection)
    return postgres_server.directory


@pytest.fixture
def archived(postgres_server, monkeypatch):
    """An empty store with an archive, which the default client and the commands use."""
    from archive_support import installation

    with installation(postgres_server, monkeypatch) as both:
        yield both


@pytest.fixture
def pair(postgres_server, monkeypatch, tmp_path):
    """Like `archived`, with servers that the test can restore and copy."""
    from server_pair import server_pair

    with server_pair(postgres_server, monkeypatch, tmp_path) as both:
        yield both


@pytest.fixture(scope="session")
def shop_tables(postgres_server):
    from shops import TABLES

    from holdfast_agents import postgres

    with postgres_server.connect() as connection:
        connection.execute("CREATE DATABASE shop")
    with postgres_server.connect("shop") as connection:
        postgres.install(connection)
        connection.execute(TABLES)


@pytest.fixture
def shop_database(postgres_server, shop_tables):
    """Each test gets a new connection, because some tests restart the server."""
    with postgres_server.connect("shop") as connection:
        yield connection


@pytest.fixture
def open_shop(cluster, postgres_server, shop_database):
    """Makes the tools of `shops` in one library, for the orders 1, 2 and 3 with 100 cents each."""
    from shops import Shop

    shop_database.execute("TRUNCATE orders, refunds, holdfast.outbox, holdfast.contended RESTART IDENTITY")
    shop_database.execute("INSERT INTO orders SELECT id, 100 FROM generate_series(1, 3) id")
    with ExitStack() as shops:

        def open(kind, port=5432, **choices):
            url = f"postgresql://postgres@/shop?host={postgres_server.directory}&port={port}"
            shops.callback((shop := Shop(kind, url, shop_database, **{"strict": False} | choices)).close)
            return shop

        yield open


@pytest.fixture(scope="module")
def site(cluster):
    """The shops of `web_shop` on a server in this process. A test may add agents to `known`."""
    from web_shop import Site

    with Site.running() as running:
        yield running
