@_exported public import HoldfastRunCore
