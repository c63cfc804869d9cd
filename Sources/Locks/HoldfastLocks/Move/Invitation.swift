/// A move's note on a server that it has chosen for a new cluster. Only that server, in that incarnation, joins the
/// cluster without a wait. Any other server gets its place by a ``Succession``, so a repeated move with another list
/// cannot give a place two servers.
struct Invitation: Sendable, Hashable {
    let text: String

    init(text: String) { self.text = text }

    init(to cluster: ClusterDescriptor, place: Int, runID: String) {
        text = "\(cluster.id)/\(cluster.nodes)/\(place)/\(runID)"
    }
}
