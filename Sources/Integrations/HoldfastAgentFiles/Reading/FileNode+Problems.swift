import HoldfastYAML

extension FileNode {
    /// - Throws: `AgentFileError` if the text is empty or not YAML.
    static func parse(_ text: String, path: String) throws(AgentFileError) -> FileNode {
        let root: FileNode?
        do { root = try parse(text) } catch {
            throw AgentFileError(
                path, error.mistakes.map { FileProblem(line: $0.line, place: "", message: $0.message) })
        }
        guard let root else {
            throw AgentFileError(path, [FileProblem(line: 1, place: "", message: "the file is empty")])
        }
        return root
    }
}
