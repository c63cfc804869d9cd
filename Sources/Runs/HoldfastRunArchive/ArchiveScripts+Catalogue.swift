package import HoldfastRedis

extension ArchiveScripts {
    /// Every script of this module, for reviewers and for the linter.
    package static let catalogue: [RedisScript] = [
        begin, lease, intend, withdraw, note, detach, attach, supersede, snapshot, evict, restore, settle, offer,
    ]
}
