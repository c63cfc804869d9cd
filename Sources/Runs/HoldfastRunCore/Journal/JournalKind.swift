/// The kind of a run, as far as its journal shows it.
package enum JournalKind: Sendable, Hashable {
    /// No worker has made progress, so the next one records its own kind. The starter may have declared one.
    case open(declared: RunKind?)
    case recorded(RunKind)
    /// An earlier release has made progress, and has recorded no kind.
    case guessed(RunKind)

    package init(_ entries: [RunEntry]) {
        var declared: RunKind?
        for entry in entries {
            if let kind = entry.runKind {
                self = .recorded(kind)
                return
            }
            switch entry.event {
            case .created(let request) where request.kind != nil || request.steps == nil: declared = request.kind
            case .created, .planned, .answered, .reported:
                self = .guessed(EarlierKind.guess(entries))
                return
            default: break
            }
        }
        self = .open(declared: declared)
    }

    /// The kind that a starter or a worker has named.
    package var stated: RunKind? {
        switch self {
        case .open(let kind): kind
        case .recorded(let kind): kind
        case .guessed: nil
        }
    }

    /// The kind under which a worker with code of the kind `own` executes the run.
    package func executed(as own: RunKind, _ request: RunRequest) -> RunKind {
        var kind: RunKind = own
        kind.parameters = request.kind?.parameters
        switch self {
        case .recorded(let recorded): kind.revision = recorded.revision
        case .guessed: kind.revision = 0
        // A copy must ask for the steps that its original has recorded.
        case .open(let declared): if request.steps?.isEmpty == false { kind.revision = declared?.revision ?? 0 }
        }
        return kind
    }
}

extension [RunEntry] {
    /// The kind of the run, as far as it is known.
    package var runKind: RunKind? {
        switch JournalKind(self) {
        case .open(let declared): declared ?? EarlierKind.guess(ofBegun: self)
        case .recorded(let kind), .guessed(let kind): kind
        }
    }
}
