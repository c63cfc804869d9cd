import Foundation
import HoldfastProcess
import HoldfastRuntime

/// The machine and the versions of a measurement. It names no host and no user, because reports are shown to others.
package struct MachineFacts: Sendable, Encodable {
    package let date: String
    package let processor: String?
    package let cores: Int
    package let memoryGigabytes: Double
    /// The load average of the minute before the measurement.
    package let load: Double?
    package let system: String?
    package let kernel: String?
    package let holdfast: String
    package let isOptimised: Bool
    /// The name and version of the server; nil if it does not allow `INFO`.
    package var server: String?
    /// The median share of the processors that other processes left free; nil for a single round.
    package var freeProcessors: Double?
    /// The median time of the plain write to which ratios refer, in microseconds; nil for a single round.
    package var reference: Double?

    private enum CodingKeys: String, CodingKey {
        case date, processor, cores, load, system, kernel, holdfast, server
        case memoryGigabytes = "memory_gb"
        case isOptimised = "optimised"
        case freeProcessors = "free_processors"
        case reference = "reference_us"
    }

    package init(holdfast version: String) {
        date = String(Date(timeIntervalSince1970: LiveRuntime().wallTime.seconds).description.prefix(10))
        processor = Self.value(of: "model name", in: "/proc/cpuinfo")
        cores = ProcessInfo.processInfo.activeProcessorCount
        memoryGigabytes = (Double(ProcessInfo.processInfo.physicalMemory) / 1e8).rounded() / 10
        load = Self.value(of: "", in: "/proc/loadavg").flatMap { Double($0.prefix { $0 != " " }) }
        system = Self.value(of: "PRETTY_NAME", in: "/etc/os-release")
        kernel = Self.value(of: "", in: "/proc/sys/kernel/osrelease")
        holdfast = version
        isOptimised = BuildMode.isOptimised
    }

    /// The rest of the first line that begins with `name`.
    private static func value(of name: String, in path: String) -> String? {
        CPUTimes.text(of: path).split(separator: "\n").first { $0.hasPrefix(name) }?.dropFirst(name.count)
            .trimmingCharacters(in: CharacterSet(charactersIn: " \t:=\""))
    }
}
