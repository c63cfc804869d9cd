"""Searches for harm that routine work does to the runs of Examples/support."""
