import Glibc

/// The memory of this process.
package enum ProcessMemory {
    /// The resident memory in bytes, as reported by the kernel; 0 if the kernel does not report it.
    package static var resident: Int {
        let fields: [Substring] = ProcessStat.contents("/proc/self/statm")?.split(separator: " ") ?? []
        return fields.count > 1 ? (Int(fields[1]) ?? 0) * sysconf(Int32(_SC_PAGESIZE)) : 0
    }
}
