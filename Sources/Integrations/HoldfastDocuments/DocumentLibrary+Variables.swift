import HoldfastHTTP
public import HoldfastRuntime

extension DocumentLibrary {
    /// The variable that names the library's directory or URL where nothing else does.
    public static let variable = "HOLDFAST_LIBRARY"
    public static let defaultDirectory = ".holdfast-library"

    /// - Parameters:
    ///   - given: The directory that the user has named, if so.
    ///   - variable: Reads a variable of the environment.
    public static func directory(_ given: String?, variable: (String) -> String?) -> String {
        [given, variable(Self.variable)].compactMap { $0 }.first { !$0.isEmpty } ?? defaultDirectory
    }

    /// The directory for facts that are not in the store. A shared library has none, so the default serves.
    package var factDirectory: String { (isShared ? DocumentLibrary(Self.defaultDirectory) : self).directory }

    /// A library whose embedding models are behind an API like OpenAI's. Their keys come from variables.
    public init(
        _ directory: String, variable: @escaping @Sendable (String) -> String?, runtime: any Runtime = LiveRuntime()
    ) {
        let http = HTTPClient()
        self.init(directory, runtime: runtime) { settings throws(DocumentError) in
            let key = settings.keyVariable.flatMap(variable)
            if let name = settings.keyVariable, key?.isEmpty != false {
                throw DocumentError(.invalid, "the variable \(name) has no key for the model \(settings.name): set it")
            }
            return OpenAIEmbeddings(
                name: settings.name, baseURL: settings.baseURL, key: key, client: http, runtime: runtime)
        }
    }
}
