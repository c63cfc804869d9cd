// Earlier releases declared this type here.
@_exported public import struct HoldfastRunStore.JobGuard
