import Foundation

/// The page in which a server with the ``DiskShim`` looks up what fails.
struct DiskPage: Sendable {
    let path: String

    func fail(_ kind: FaultSpec.Kind) { write(kind == .fsyncError ? 1 : 2) }

    func mend() { write(0) }

    private func write(_ byte: UInt8) { try? FileHandle(forUpdatingAtPath: path)?.write(contentsOf: [byte]) }
}
