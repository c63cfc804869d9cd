"""The search of Examples/support finds the harm when a switch or a cap does not hold."""

import subprocess

import pytest
from test_support_example import search


@pytest.mark.parametrize(("mutant", "seed", "finding"), [("switch", 1, "against the switch"), ("cap", 14, "the cap")])
def test_the_search_finds_a_missing_protection(mutant, seed, finding):
    assert finding in search(seed, stdout=subprocess.PIPE, ROUTINE_MUTANT=mutant).stdout
