import os

import pytest
import redis

from holdfast_agents.testing import RaceFound

# HOLDFAST_SEEDS repeats each search so often, with the default budget.
REPEATS = int(os.environ.get("HOLDFAST_SEEDS", "1"))
BUDGET = 5 if REPEATS > 1 else 0
# A machine that stalls for a second makes a caller silent in one search. A fault of the proxy does so in each.
TRIES = range(5)
READ = "SELECT cents FROM accounts WHERE name = 'ann'"
WRITE = "UPDATE accounts SET cents = %s WHERE name = 'ann'"


class Bank:
    """Ann has 100 cents in PostgreSQL, and 100 in Redis."""

    def __init__(self, race, connection):
        self.race = race
        self.url = race.database_url
        self.redis = redis.Redis.from_url(race.redis_url)
        self.connection = connection
        connection.execute("CREATE TABLE IF NOT EXISTS accounts (name text PRIMARY KEY, cents int, fence int)")

    def open(self):
        self.connection.execute("DELETE FROM accounts; INSERT INTO accounts VALUES ('ann', 100, 0)")
        self.redis.pipeline().flushdb().set("cents", 100).execute()

    def balances(self):
        return self.connection.execute(READ).fetchone()[0], int(self.redis.get("cents"))

    def search(self, deposit, **options):
        options = {"setup": self.open, "observe": self.balances, "budget": BUDGET} | options
        return self.race(lambda: deposit(10), lambda: deposit(5), **options)

    def passes(self, deposit, **options):
        return [self.search(deposit, **options) for _ in range(REPEATS)][0].details

    def passes_without_silence(self, deposit, **options):
        return any("silent" not in str(self.passes(deposit, **options)["notes"]) for _ in TRIES)

    def fails(self, deposit, **options):
        """Returns the finding, which each repetition must tell with the same steps."""
        stories = set()
        for _ in range(REPEATS):
            with pytest.raises(RaceFound) as caught:
                self.search(deposit, **options)
            finding = caught.value.report.details["findings"][-1]
            steps = [(line["caller"], line["text"].split()[0], line.get("source")) for line in finding["story"]]
            stories.add((finding["interleaving"], finding["found"], *steps))
        print(caught.value)
        assert len(stories) == 1
        return finding


def told(finding, field="text"):
    return "\n".join(line.get(field, "") for line in finding["story"])
