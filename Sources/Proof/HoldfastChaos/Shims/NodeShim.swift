import Foundation
import HoldfastCluster
import HoldfastRuntime

/// A ``Shim`` in each lock node of a run. Each looks its orders up in a page of memory, which it shares through a file.
struct NodeShim<Page: Sendable>: Sendable {
    /// By node; empty if the library could not be built.
    private(set) var pages: [Page] = []
    private(set) var failure: Shim.Failure?
    private var library = ""
    private var paths: [String] = []
    private let variable: String

    /// - Parameter program: C, in which `page()` returns the node's page, or null.
    private init(
        _ name: String, _ program: String, nodes: Int, in directory: String, compiler: String, page: (String) -> Page
    ) async throws {
        variable = "HOLDFAST_\(name.uppercased())"
        let place = "\(directory)/\(name)s"
        try FileManager.default.createDirectory(atPath: place, withIntermediateDirectories: true)
        // It uses raw system calls, because the C library's own functions call each other.
        let prelude = """
            #define _GNU_SOURCE
            #include <fcntl.h>
            #include <stdlib.h>
            #include <sys/mman.h>
            #include <sys/syscall.h>
            #include <unistd.h>
            static void *page(void) {
                static void *mapped;
                static int tried;
                if (tried) return mapped;
                tried = 1;
                const char *path = getenv("\(variable)");
                long file = path ? syscall(SYS_openat, AT_FDCWD, path, O_RDONLY) : -1;
                if (file < 0) return 0;
                void *memory = (void *)syscall(SYS_mmap, 0, 4096, PROT_READ, MAP_SHARED, file, 0);
                syscall(SYS_close, file);
                if ((long)memory > 0) mapped = memory;
                return mapped;
            }

            """
        do throws(Shim.Failure) {
            library = try await Shim.build(name, prelude + program, in: place, compiler: compiler)
        } catch {
            failure = error
            return
        }
        paths = (1...max(1, nodes)).map { "\(place)/node-\($0)" }
        for path in paths { try Data(count: 4096).write(to: URL(fileURLWithPath: path)) }
        pages = paths.map(page)
    }

    func equip(_ configuration: inout ClusterConfiguration) {
        for (index, path) in paths.enumerated() {
            configuration.load(library, in: "node-\(index + 1)", [variable: path])
        }
    }
}

typealias Clocks = NodeShim<ClockPage>
typealias Disks = NodeShim<DiskPage>

extension NodeShim {
    /// - Parameter directory: The run's.
    static func prepare(nodes: Int, in directory: String, runtime: any Runtime, compiler: String = "cc") async throws
        -> Self where Page == ClockPage
    {
        try await Self("clock", ClockShim.program, nodes: nodes, in: directory, compiler: compiler) {
            ClockPage(path: $0, runtime: runtime)
        }
    }

    static func prepare(nodes: Int, in directory: String) async throws -> Self where Page == DiskPage {
        try await Self("disk", DiskShim.program, nodes: nodes, in: directory, compiler: "cc", page: DiskPage.init)
    }
}
