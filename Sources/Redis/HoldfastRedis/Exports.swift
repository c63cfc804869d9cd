// The rules of runs need these types without the rest of this module.
@_exported public import struct HoldfastValues.RedisError
