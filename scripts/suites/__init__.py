"""Knows which command runs each test, and runs the suites side by side."""
