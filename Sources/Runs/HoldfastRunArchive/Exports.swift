@_exported public import HoldfastRunStore
