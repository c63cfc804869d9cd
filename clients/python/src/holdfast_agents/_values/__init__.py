"""Turns values into JSON and back: encoding, hints, shapes and schemas."""
