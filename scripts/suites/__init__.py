"""Knows which command runs each test, and runs the slow suites."""
