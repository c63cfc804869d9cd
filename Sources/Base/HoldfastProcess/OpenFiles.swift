import CProcess

/// The number of files and connections that a process may have open.
package enum OpenFiles {
    /// Raises this process's limit to what the system allows. Programs that it starts keep the limit that it was given,
    /// because some of them use select(2), which fails beyond 1024.
    package static func raiseLimit() { cprocess_raise_file_limit() }
}
