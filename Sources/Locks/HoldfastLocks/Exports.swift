// The rules of runs need these types without the rest of this module.
@_exported public import struct HoldfastValues.FencingToken
@_exported public import enum HoldfastValues.LockError
@_exported public import struct HoldfastValues.LockName
@_exported public import enum HoldfastValues.NodeOutcome
