"""The processes that a worker in Swift keeps for tools and jobs in Python."""
