@_exported public import HoldfastJobSchema
// The rules of runs need these types without the rest of this module.
@_exported public import struct HoldfastValues.JobID
@_exported public import struct HoldfastValues.JobsError
@_exported public import struct HoldfastValues.QueueName
