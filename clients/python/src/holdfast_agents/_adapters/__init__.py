"""The parts that the adapters of all frameworks share."""
