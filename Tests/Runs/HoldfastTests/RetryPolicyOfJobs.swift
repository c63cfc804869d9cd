import HoldfastJobs

/// In a file that imports HoldfastJobs, and neither HoldfastAgents nor Holdfast.
let jobsAlone: RetryPolicy = RetryPolicy(maximum: 3)
