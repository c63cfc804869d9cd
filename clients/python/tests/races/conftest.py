import psycopg
import pytest
from race_support import Bank

from holdfast_agents.testing.plugin import holdfast_race  # noqa: F401


@pytest.fixture
def bank(holdfast_race):  # noqa: F811
    with psycopg.connect(holdfast_race.database_url, autocommit=True) as connection:
        yield Bank(holdfast_race, connection)
