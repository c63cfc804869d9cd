"""The client's requests."""
