"""Executes a run's code: its steps, their order and identity, timers, and the worker that does so."""
