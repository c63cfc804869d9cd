@testable import HoldfastDocuments

/// The files behind collections and facts that a test has opened in a directory.
extension DocumentCollection {
    private var local: CollectionFile { storage as! CollectionFile }  // the test has made it in a directory

    var file: IndexFile { local.file }
    var uploads: String { local.uploads }

    func removeWaste() async throws { try await local.removeWaste() }
}

extension MemoryStore {
    var file: IndexFile { (storage as! FactFile).file }  // the test has opened it in a directory
}
