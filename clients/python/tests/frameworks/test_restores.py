"""The steps of docs/operate/backup-and-restore.md, and what Holdfast refuses until an operator has taken them."""

import contextlib
import os
import random
import signal
import threading
from collections import Counter

import pytest
from archive_support import chat, command
from postgres_server import running_postgres
from server_pair import server_pair, talk
from support import PATIENCE, eventually, worker

import holdfast_agents as hf

paid = Counter()


def pay(order):
    paid[order] += 1
    return "receipt"


@hf.workflow
def buy(run) -> str:
    return run.step(pay, run.id)


@hf.workflow
def refund(run) -> str:
    run.ask("refund", {})
    return run.step(pay, run.id)


def approved_refund(id, **options):
    with pytest.raises(hf.RunWaiting) as waiting:
        refund.run(id=id, **options)
    hf.default_client().approve(waiting.value.questions[0])


def refused(sentence, request):
    with pytest.raises(hf.Unavailable, match=sentence):
        request()


def test_a_restored_store_waits_for_an_operator_and_then_the_archives_state_counts(pair, name, caplog):
    chat.run("one", thread="ann")
    approved_refund(name, thread="bob")
    queued = chat.start("next", thread="bob", on_busy="queue")
    approved_refund(approved := f"{name}-live")
    backup = pair.store.back_up()
    refund.run(id=name, thread="bob")
    chat.run("two", thread="ann")
    pair.move()
    pair.store.restore(backup)
    pair.client.close()
    refused("the store has lost writes", lambda: refund.run(id=name, thread="bob"))
    status, report = command("cluster", "doctor")
    assert status == 1 and "behind its archive" in report
    with worker(refund, chat):
        eventually(lambda: "work waits for the archive" in caplog.text)
        assert paid[approved] == 0
        assert pair.archive("--attach")["replacedRuns"] == 2
        assert pair.client.handle(approved).result(PATIENCE) == "receipt" and queued.result(PATIENCE) == ["next"]
    assert refund.run(id=name, thread="bob") == "receipt" and paid[name] == 1
    assert chat.run("three", thread="ann") == ["one", "three", "two"]
    assert not pair.client.questions() and pair.move()["endedRuns"] == 0


def test_a_trial_copy_cannot_use_productions_archive_and_works_with_its_own(pair, name):
    talk.run("one", id=name, thread="ann")
    pair.move()
    talk.run("two", thread="ann")
    trial = {"HOLDFAST_STORE": pair.copy(pair.store.back_up()).url}
    dump = pair.dump()
    # Production has moved nothing since the backup, so only the server tells the two apart.
    for words in (["archive", "--move", "--older-than", "0s"], ["show", name]):
        status, text = command("agent", *words, **trial)
        assert status == 69 and "a copy" in text, text
    trial["HOLDFAST_ARCHIVE"] = pair.new_database(f"{pair.database}_trial")
    pair.load(dump, trial["HOLDFAST_ARCHIVE"])
    assert pair.archive("--attach", "--move", "--older-than", "0s", **trial)["archivedRuns"] == 2
    assert command("agent", "erase", "--thread", "ann", **trial)[0] == 0
    assert talk.run("three", thread="ann") == ["one", "three", "two"] and pair.move()["archivedRuns"] == 3


def test_an_older_archive_answers_nothing_until_its_loss_is_accepted(pair, name):
    talk.run("one", id=name, thread="ann")
    pair.move()
    parts = [pair.dump(f"--section={section}") for section in ("pre-data", "data", "post-data")]
    pair.client.erase(thread="ann")
    pair.new_database(pair.database)
    for part, sentence in zip(parts, ["lost its tables", "incomplete", "incomplete"], strict=True):
        for words in (["archive", "--json"], ["archive", "--move"]):
            assert sentence in command("agent", *words)[1]
        refused(sentence, lambda: buy.run(id=name))
        pair.load(part)
    # The only write that it has lost is an erasure. Later attempts to write do not hide that.
    buy.run()
    for words in (["archive", "--move", "--older-than", "0s"], ["show", name], ["list"], ["archive", "--json"]):
        assert "the archive has lost runs or deletions" in command("agent", *words)[1]
    refused("the archive has lost", lambda: talk.run("two", thread="ann"))
    pair.archive("--attach")
    assert pair.client.erase(thread="ann").runs == 1 and pair.move()["archivedRuns"] == 1


def test_both_are_restored_and_looking_makes_no_tables(pair, name):
    buy.run(id=name)
    backup = pair.store.back_up()
    pair.move()
    dump = pair.dump()
    pair.store.restore(None)
    pair.new_database(pair.database)
    for words in ("agent archive --json", "agent list", "agent show x", "cluster doctor"):
        command(*words.split())
    assert pair.sql("SELECT 1 FROM pg_namespace WHERE nspname = 'holdfast_archive'") == []
    pair.store.restore(backup)
    pair.load(dump)
    assert pair.archive("--attach")["archivedRuns"] == 1
    assert buy.run(id=name) == "receipt" and paid[name] == 1


class Search:
    """Two threads buy and move all the time, while the servers get faults."""

    def __init__(self, pair, seed):
        self.pair, self.seed, self.random = pair, seed, random.Random(seed)
        self.orders, self.failures = [], []
        # The orders that may be paid again, because an operator has restored a backup from before their move.
        self.excused = Counter()
        pair.move()
        self.take_backups()

    def take_backups(self):
        self.backup = self.pair.store.back_up()
        self.dump = self.pair.dump()

    def archived(self):
        return {id for (id,) in self.pair.sql("SELECT id FROM holdfast_archive.run")}

    def buy(self, order):
        """A payment whose outcome is unknown waits for a person, who knows that from the shop."""
        try:
            buy.run(id=order)
        except hf.RunWaiting as waiting:
            if paid[order] and order not in self.excused:
                self.pair.client.settle(waiting.questions[0], "receipt")
            else:
                self.pair.client.approve(waiting.questions[0])
            return False
        except hf.WrongState as refusal:
            # The store still knows the id of a run that the archive has lost.
            assert "forget-ids" in str(refusal)
            if order in self.excused:
                command("agent", "forget-ids", order)
            return False
        return True

    def under_load(self, fault):
        stop, draws = threading.Event(), random.Random(self.random.random())

        def keep_buying():
            while not stop.is_set():
                if draws.random() < 0.7 or not self.orders:
                    self.orders.append(f"order-{self.seed}-{len(self.orders)}")
                try:
                    self.buy(self.orders[-1] if draws.random() < 0.7 else draws.choice(self.orders))
                except (hf.Unavailable, hf.RunBusy, hf.WrongState):
                    pass
                except Exception as error:
                    self.failures.append(error)
                stop.wait(0.05)

        def keep_moving():
            while not stop.wait(0.3):
                command("agent", "archive", "--move", "--older-than", "0s")

        threads = [threading.Thread(target=work) for work in (keep_buying, keep_moving)]
        for thread in threads:
            thread.start()
        try:
            count = len(self.orders)
            eventually(lambda: len(self.orders) >= count + 3)
            fault()
        finally:
            stop.set()
            for thread in threads:
                thread.join()

    def needs_operator(self):
        status, text = command("agent", "archive", "--json")
        assert status == 0 or "--attach" in text, text
        return status != 0

    def restart_store(self):
        self.under_load(self.pair.store.restart)

    def fail_over_store(self):
        self.under_load(self.pair.store.fail_over)

    def restart_archive(self):
        self.under_load(lambda: (self.pair.postgres.stop(), self.pair.postgres.start()))

    def fail_over_archive(self, lags=False):
        """The standby's data take the place of the primary's."""
        primary = self.pair.postgres
        with self.pair.standby() as standby:

            def stop_primary():
                # Only a fast shutdown sends the standby everything.
                primary.process.send_signal(signal.SIGINT)
                primary.process.wait()

            if lags:
                standby.stop()
            self.under_load(stop_primary)
            if lags:
                standby.start()
            with standby.connect() as connection:
                connection.execute("SELECT pg_promote()")
            standby.stop()
            os.rename(f"{primary.directory}/data", f"{standby.directory}/former")
            os.rename(f"{standby.directory}/data", f"{primary.directory}/data")
        primary.start()
        if lags:
            self.accept_loss_of_archive()

    def fail_over_to_lagging_archive(self):
        self.fail_over_archive(lags=True)

    def restore_archive(self):
        self.under_load(lambda: self.pair.restore_archive(self.dump))
        self.accept_loss_of_archive()

    def accept_loss_of_archive(self):
        """Until the operator accepts the loss, no repeated order is paid again."""
        for order in self.random.sample(self.orders, 3):
            with contextlib.suppress(hf.Unavailable, hf.RunBusy):
                self.buy(order)
        self.check_payments()
        if self.needs_operator():
            self.pair.archive("--attach")
            self.excuse_lost_orders()

    def restore_store(self):
        self.under_load(lambda: None)
        self.pair.client.close()
        archived = self.archived()
        self.pair.store.restore(self.backup)
        # What has not moved since the backup is lost with any restore.
        self.excused.update(set(self.orders) - archived)
        if self.needs_operator():
            self.pair.archive("--attach")

    def try_a_restore(self):
        def trial():
            copy = self.pair.copy(self.backup)
            status, text = command("agent", "archive", "--move", "--older-than", "0s", HOLDFAST_STORE=copy.url)
            copy.stop()
            assert status == 69, text

        self.under_load(trial)

    def excuse_lost_orders(self):
        self.excused.update(order for order in self.orders if self.pair.client.info(order) is None)

    def check_payments(self):
        assert not self.failures
        assert {order: paid[order] for order in self.orders if paid[order] > 1 + self.excused[order]} == {}

    def run(self, rounds):
        faults = [
            self.restart_store, self.fail_over_store, self.restart_archive, self.fail_over_archive,
            self.fail_over_to_lagging_archive, self.restore_archive, self.restore_store, self.try_a_restore,
            lambda: self.under_load(self.take_backups),
        ]  # fmt: skip
        for _ in range(rounds):
            for fault in self.random.sample(faults, len(faults)):
                print(fault.__name__)
                fault()
                assert not self.needs_operator()
                self.check_payments()
        for order in self.orders:
            eventually(lambda order=order: self.buy(order))
        self.check_payments()
        assert all(paid[order] for order in self.orders)
        assert self.pair.move()["archivedRuns"] == len(self.orders)


@pytest.mark.parametrize("seed", range(int(os.environ.get("HOLDFAST_SEEDS", "1"))))
def test_no_order_is_paid_again_unless_an_operator_has_accepted_its_loss(seed, monkeypatch, tmp_path):
    with running_postgres() as postgres, server_pair(postgres, monkeypatch, tmp_path) as pair:
        Search(pair, seed).run(rounds=1 if seed == 0 else 2)
