"""Prints the SQL that creates the schema `holdfast`: python -m holdfast_agents.postgres | psql"""

from . import schema

print(schema(), end="")
