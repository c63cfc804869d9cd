import HoldfastCluster
import HoldfastConnection

/// A checker or a benchmark that starts its own lock nodes unless the user names some. It joins an embedded cluster
/// only if ``ConnectionOptions/namesUsableNodes``.
protocol LockNodeStarter {
    var canStartNodes: Bool { get }
}

extension ConnectionOptions {
    /// Like `namesNodes`, but false if the named directory has an embedded cluster without lock nodes.
    var namesUsableNodes: Bool { namesNodes && !leadsToEmbeddedStore }

    /// Whether the options lead to an embedded cluster that has only its store.
    var leadsToEmbeddedStore: Bool {
        guard namedNodes() == nil, storeURL() == nil, let directory = try? clusterDirectory(),
            (try? EmbeddedCluster.isIn(directory)) == true
        else { return false }
        return (try? LocalCluster.status(of: directory))?.nodeURLs.isEmpty == true
    }
}
