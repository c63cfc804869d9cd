import HoldfastAgents

/// In a file that imports HoldfastAgents, and neither HoldfastJobs nor Holdfast.
let agentsAlone: RetryPolicy = RetryPolicy(attempts: 3)
