@_exported public import HoldfastFencing
