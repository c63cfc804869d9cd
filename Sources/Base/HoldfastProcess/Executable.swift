import Glibc

/// Finds programs in the way of a shell.
public enum Executable {
    /// Returns the path of a program: `name` itself if it contains a slash, else the first executable file of this name
    /// in `path`.
    ///
    /// - Parameter path: Directories separated by colons; nil for the variable PATH.
    /// - Throws: `ProcessError.executableNotFound`, or `.notExecutable` for a path that is not an executable file.
    public static func find(_ name: String, path: String? = nil) throws(ProcessError) -> String {
        String(decoding: try find(Array(name.utf8), path: path.map { Array($0.utf8) }), as: UTF8.self)
    }

    /// The same for names and directories that may not be UTF-8.
    public static func find(_ name: [UInt8], path: [UInt8]? = nil) throws(ProcessError) -> [UInt8] {
        if name.contains(0) { throw .nulByte(String(showing: name)) }
        if name.contains(UInt8(ascii: "/")) {
            if let errno = unusable(name) {
                if errno == ENOENT { throw .executableNotFound(String(showing: name), searched: []) }
                throw .notExecutable(path: String(showing: name), errno: errno)
            }
            return name
        }
        let path = path ?? Environment.bytes("PATH") ?? Array("/usr/local/bin:/usr/bin:/bin".utf8)
        let directories = path.split(separator: UInt8(ascii: ":"))
        for directory in directories where !name.isEmpty {
            let candidate = directory + [UInt8(ascii: "/")] + name
            if unusable(Array(candidate)) == nil { return Array(candidate) }
        }
        throw .executableNotFound(String(showing: name), searched: directories.map { String(showing: Array($0)) })
    }

    /// The errno that executing the file would meet, nil if it can be executed.
    private static func unusable(_ path: [UInt8]) -> Int32? {
        path.withCString { name in
            var status = stat()
            if stat(name, &status) != 0 { return errno }
            if status.st_mode & S_IFMT != S_IFREG { return EACCES }
            return access(name, X_OK) == 0 ? nil : errno
        }
    }
}
