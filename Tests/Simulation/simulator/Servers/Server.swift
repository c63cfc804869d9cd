import Foundation
import HoldfastRuntime

/// A real redis-server that moves only within ``step()``; lockstep.c.txt has the other side.
final class Server: @unchecked Sendable {
    enum Data {
        case all, nothing
        /// The log is cut at this length, as after a power failure.
        case upTo(Int)
    }

    /// The path of the compiled lockstep.c.txt.
    nonisolated(unsafe) static var library: String = ""

    let name: String
    var connections: [Connection] = []
    let syncsEveryWrite: Bool
    private let ownName: String
    private let directory: String
    private var process: pid_t?
    private var control: Int32 = -1
    private var wakeUp: Alarm?
    /// The server's steady clock runs at this rate, from a known reading on. Its wall clock also has jumps.
    private var drift: (partsPerMillion: Int64, since: Int64, reading: Int64) = (0, 0, 0)
    private var jumps: Int64 = 0
    private let buffer: UnsafeMutableRawBufferPointer = .allocate(byteCount: 1 << 16, alignment: 1)

    /// Starts an empty server, to which `host` leads from now on.
    /// - Parameter original: The server whose disk and settings it gets instead.
    @discardableResult
    init(at host: String, syncsEveryWrite: Bool = true, copying original: Server? = nil) {
        name = "\(host)#\(world.servers.count + 1)"
        ownName = original?.ownName ?? "holdfast-\(name)"
        self.syncsEveryWrite = syncsEveryWrite
        directory = "\(world.directory)/\(world.servers.count)"
        if let original { try? FileManager.default.copyItem(atPath: original.directory, toPath: directory) }
        world.servers.append(self)
        world.hosts[host] = self
        start()
    }

    private var socketPath: String { "\(directory).socket" }

    /// Redis 7 has a folder for the parts of its log.
    private var logPath: String {
        let names = (try? FileManager.default.subpathsOfDirectory(atPath: directory)) ?? []
        return "\(directory)/\(names.first { $0.hasSuffix(".incr.aof") } ?? "appendonly.aof")"
    }

    var logLength: Int { FileManager.default.contents(atPath: logPath)?.count ?? 0 }

    private var steadyTime: Int64 {
        let elapsed = world.now - drift.since
        return drift.reading + elapsed + elapsed / 1_000_000 * drift.partsPerMillion
    }

    func setClock(partsPerMillion: Int) { drift = (Int64(partsPerMillion), world.now, steadyTime) }

    func moveClock(by jump: Duration) {
        jumps += jump.components.seconds * 1_000_000_000 + jump.components.attoseconds / 1_000_000_000
    }

    func restart(after pause: Duration, keeping data: Data) {
        guard process != nil else { return }
        stop()
        switch data {
        case .all: break
        case .nothing: try? FileManager.default.removeItem(atPath: directory)
        case .upTo(let length): truncate(logPath, length)
        }
        world.after(pause, start)
    }

    func stop() {
        end()
        for connection in connections { connection.closedByServer() }
    }

    func end() {
        guard let process = process.take() else { return }
        wakeUp?.cancel()
        close(control)
        waitpid(process, nil, 0)
    }

    /// - Returns: Nil if the server is down.
    func connect() -> Int32? {
        guard process != nil else { return nil }
        let socket = socket(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_NONBLOCK.rawValue | SOCK_CLOEXEC.rawValue), 0)
        var address = sockaddr_un()
        address.sun_family = sa_family_t(AF_UNIX)
        withUnsafeMutableBytes(of: &address.sun_path) { $0.copyBytes(from: socketPath.utf8) }
        let status = withUnsafePointer(to: &address) { address in
            address.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                Glibc.connect(socket, $0, socklen_t(MemoryLayout<sockaddr_un>.size))
            }
        }
        guard status == 0 else { fatalError("\(name) refuses a connection to \(socketPath)") }
        step()
        return socket
    }

    /// Tells the server the time, lets it work until it rests, and collects what it has said to anybody.
    func step() {
        guard process != nil else { return }
        let readers = connections
        var replies: [Int: [UInt8]] = [:]
        var ended: [Connection] = []
        var mayHaveMore = true
        while mayHaveMore {
            advance()
            mayHaveMore = false
            var place = 0
            while place < readers.count {
                let count = read(readers[place].socket, buffer.baseAddress, buffer.count)
                if count > 0 {
                    replies[place, default: []] += UnsafeRawBufferPointer(start: buffer.baseAddress, count: count)
                }
                if count == 0 { ended.append(readers[place]) }
                if count == buffer.count { mayHaveMore = true }
                place += 1
            }
        }
        for place in replies.keys.sorted() { readers[place].reply(replies[place] ?? []) }
        for connection in ended { connection.closedByServer() }
    }

    private func start() {
        mkdir(directory, 0o700)
        var pair: [Int32] = [0, 0]
        socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0, &pair)
        // With `everysec`, and with rewrites of the log, the server would work in other threads and processes.
        let settings: KeyValuePairs<String, String> = [
            "port": "0", "unixsocket": socketPath, "dir": directory, "save": "", "logfile": "/dev/null",
            "appendonly": "yes", "appendfsync": syncsEveryWrite ? "always" : "no", "auto-aof-rewrite-percentage": "0",
            "jemalloc-bg-thread": "no", "maxclients": "200", "hz": "5", "dynamic-hz": "no", "databases": "1",
            "syslog-ident": ownName,
        ]
        process = spawn(
            ["redis-server"] + settings.flatMap { ["--\($0)", $1] },
            variables: ["LD_PRELOAD=\(Self.library)", "LOCKSTEP_ENTROPY=\(world.random.next())"], descriptor3: pair[1])
        close(pair[1])
        control = pair[0]
        advance()
    }

    private func advance() {
        let steady = steadyTime
        var clocks = (World.epoch + steady + jumps, steady + 1_000_000_000)
        var wanted: Int64 = 0
        guard write(control, &clocks, 16) == 16, read(control, &wanted, 8) == 8 else { fatalError("\(name) has ended") }
        // Most steps leave the server's next timer as it was.
        let due = world.now + wanted * 1_000_000
        guard wakeUp?.action == nil || due + 1_000_000 < wakeUp?.time ?? 0 else { return }
        wakeUp?.cancel()
        wakeUp = world.at(due) { [self] in
            wakeUp = nil
            step()
        }
    }
}

/// Starts a program from the PATH with only these variables.
func spawn(_ words: [String], variables: [String], descriptor3: Int32? = nil) -> pid_t {
    var actions = posix_spawn_file_actions_t()
    posix_spawn_file_actions_init(&actions)
    if let descriptor3 { posix_spawn_file_actions_adddup2(&actions, descriptor3, 3) }
    let lists = [words, variables].map { $0.map { strdup($0) } + [nil] }
    defer {
        for text in lists.joined() { free(text) }
        posix_spawn_file_actions_destroy(&actions)
    }
    var process: pid_t = 0
    guard posix_spawnp(&process, words[0], &actions, nil, lists[0], lists[1]) == 0 else {
        fatalError("\(words[0]) does not start: 'make setup-test' installs it")
    }
    return process
}
