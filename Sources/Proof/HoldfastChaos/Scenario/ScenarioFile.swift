package import Foundation
import HoldfastHistory
import HoldfastRedis
import HoldfastRuntime
import HoldfastYAML

extension Scenario {
    /// Reads a scenario from a file.
    /// - Throws: ``ChaosError`` that names the file, the line and the field.
    package init(file path: String) throws(ChaosError) { try self.init(file: path, hasRun: false) }

    /// - Parameter hasRun: Accepts faults that can strike nothing, as earlier releases did, so that their reports open.
    init(file path: String, hasRun: Bool) throws(ChaosError) {
        let data: Data = try Self.source(path)
        let file = URL(fileURLWithPath: path)
        let yaml: String
        do { yaml = try String(given: data) } catch {
            throw ChaosError("\(file.lastPathComponent):\(error.line): \(error.reason)", isUsage: true)
        }
        try self.init(
            yaml: yaml, name: file.deletingPathExtension().lastPathComponent, file: file.lastPathComponent,
            hasRun: hasRun)
        application?.directory = file.deletingLastPathComponent().path
    }

    /// The bytes of a scenario's file.
    package static func source(_ path: String) throws(ChaosError) -> Data {
        guard let data = FileManager.default.contents(atPath: path) else {
            throw ChaosError(
                "cannot read the scenario \(path): check its path and permissions, and that it is no pipe",
                isUsage: true)
        }
        return data
    }

    /// The scenarios in a directory, ordered by name.
    package static func all(in directory: String) throws(ChaosError) -> [Scenario] {
        guard let names = try? FileManager.default.contentsOfDirectory(atPath: directory) else {
            throw ChaosError("there is no directory \(directory) with scenarios", isUsage: true)
        }
        var scenarios: [Scenario] = []
        for name in names.sorted() where name.first != "." && (name.hasSuffix(".yml") || name.hasSuffix(".yaml")) {
            scenarios.append(try Scenario(file: "\(directory)/\(name)"))
        }
        return scenarios
    }

    /// - Parameter file: The name of the file in errors.
    package init(yaml: String, name: String, file: String) throws(ChaosError) {
        try self.init(yaml: yaml, name: name, file: file, hasRun: false)
    }

    init(yaml: String, name: String, file: String, hasRun: Bool) throws(ChaosError) {
        let root: FileNode?
        do { root = try FileNode.parse(yaml) } catch {
            throw ChaosError("\(file):\(error.mistakes[0].line): \(error.mistakes[0].message)", isUsage: true)
        }
        guard let root else { throw ChaosError("\(file) is empty", isUsage: true) }
        var fields = try FieldReader(root, file: file, path: "")
        let about = try fields.required("about")
        if var commands = try fields.fields("application") {
            self.init(name: name, about: about, workload: Workload(.agents))
            application = try Application(&commands)
            (topology.nodes, topology.workers) = (3, 2)
        } else {
            guard var work = try fields.fields("workload") else {
                throw fields.complaint("workload", "is missing; to test your own programs, write 'application'")
            }
            self.init(name: name, about: about, workload: try Workload(&work))
        }
        if var topology = try fields.fields("topology") {
            self.topology.nodes = try topology.number("nodes", in: 0...9) ?? self.topology.nodes
            self.topology.workers = try topology.number("workers", in: 1...32) ?? self.topology.workers
            self.topology.replicas = try topology.number("replicas", in: 0...8) ?? 0
            if self.topology.replicas == 1 { throw topology.complaint("replicas", "0, or 2 to 8") }
            self.topology.shards = try topology.number("shards", in: 3...9) ?? 0
            self.topology.partitions = try topology.number("partitions", in: 1...RedisPartition.maximumCount) ?? 1
            if self.topology.partitions > 1, self.topology.shards == 0 {
                throw topology.complaint("partitions", "needs a Redis Cluster: write 'shards: 3' too")
            }
            try topology.finish()
        }
        for var record in try fields.records("faults") {
            var fault: FaultSpec = try FaultSpec(&record, topology)
            if application != nil, fault.target == .worker, record.node("points") == nil {
                if fault.kind == .pause { fault.points = [Points.inside] }
                if fault.kind == .kill { fault.points = [Points.aimed] }
            }
            try checkMaintenance(fault, record)
            if !hasRun { try fault.checkReach(record, in: self) }
            faults.append(fault)
        }
        if application == nil {
            try readExpectations(&fields, hasRun: hasRun)
        } else if faults.isEmpty {
            throw fields.complaint("faults", "name at least one fault: without any, the run shows nothing")
        }
        if var budget = try fields.fields("budget") {
            self.budget.seconds = try budget.number("seconds", in: 1...86_400) ?? self.budget.seconds
            self.budget.drain = try budget.span("drain") ?? self.budget.drain
            self.budget.recovery = try budget.span("recovery") ?? self.budget.recovery
            if application != nil { self.budget.coverage = try budget.span("coverage") ?? .zero }
            try budget.finish()
        }
        if faults.contains(where: { $0.kind == .killProgram }), workload.kind != .jobs {
            throw fields.complaint("faults", "kill-program needs the workload jobs: only its workers run programs")
        }
        if topology.nodes == 0, topology.shards > 0, workload.kind != .jobs {
            throw fields.complaint("topology", "on a Redis Cluster only the workload jobs can run without lock nodes")
        }
        try fields.finish()
    }

    private mutating func readExpectations(_ fields: inout FieldReader, hasRun: Bool) throws(ChaosError) {
        guarantees = try fields.choices("guarantees", Guarantee.self) ?? []
        guard !guarantees.isEmpty else {
            throw fields.complaint("guarantees", "name at least one guarantee")
        }
        if let stranger = guarantees.first(where: { !workload.kind.guarantees.contains($0) }) {
            let known = workload.kind.guarantees.map(\.rawValue).joined(separator: ", ")
            throw fields.complaint(
                "guarantees",
                "\(stranger) cannot be judged with the workload \(workload.kind), which shows only: \(known)")
        }
        sometimes = try fields.choices("sometimes", Occurrence.self) ?? []
        if !hasRun, let stranger = sometimes.first(where: { !workload.kind.shows($0) }) {
            throw fields.complaint("sometimes", "\(stranger.rawValue) never happens in the workload \(workload.kind)")
        }
        mutants = try fields.choices("mutants", Mutant.self) ?? []
    }
}

extension Workload {
    fileprivate init(_ fields: inout FieldReader) throws(ChaosError) {
        guard let kind = try fields.choice("kind", Kind.self) else { throw fields.complaint("kind", "is missing") }
        self.init(kind)
        lockTTL = try fields.span("lock-ttl") ?? lockTTL
        jobLease = try fields.span("job-lease") ?? jobLease
        guard lockTTL >= .milliseconds(100) else { throw fields.complaint("lock-ttl", "at least 100ms") }
        guard jobLease >= .milliseconds(500) else { throw fields.complaint("job-lease", "at least 500ms") }
        keys = try fields.number("keys", in: 1...1000) ?? keys
        concurrency = try fields.number("concurrency", in: 1...64) ?? concurrency
        backlog = try fields.number("backlog", in: 1...10_000) ?? backlog
        if kind == .agents, keys < 2 { throw fields.complaint("keys", "a transfer needs two accounts") }
        if kind == .races, keys < 3 { throw fields.complaint("keys", "a change needs three records") }
        try fields.finish()
    }
}

extension FaultSpec {
    fileprivate init(_ fields: inout FieldReader, _ topology: Scenario.Topology) throws(ChaosError) {
        guard let kind = try fields.choice("fault", Kind.self) else { throw fields.complaint("fault", "is missing") }
        let target = try Self.target(try fields.required("on"), fields)
        let rhythm: Rhythm
        if let times = try fields.list("at") {
            if try fields.span("every") != nil { throw fields.complaint("every", "either 'every' or 'at'") }
            var spans: [Duration] = []
            for text in times { spans.append(try fields.span(text, of: "at")) }
            rhythm = .at(spans)
        } else if let every = try fields.span("every"), every >= .milliseconds(100) {
            rhythm = .every(every)
        } else {
            throw fields.complaint("every", "say when: 'every: 3s' (100ms at least) or 'at: [2s, 5s]'")
        }
        self.init(kind, on: target, rhythm)
        if let names = try fields.list("points") { points = names.map { $0 == "any" ? nil : $0 } }
        for point in points {
            if let point, !Points.all.contains(point), !Points.isOwn(point) {
                let known = (["any"] + Points.all + ["app.NAME"]).joined(separator: ", ")
                throw fields.complaint("points", "there is no point \(point); known: \(known)")
            }
        }
        if let texts = try fields.list("for") { spans = try Self.ranges(texts, fields) }
        extent = try fields.span("by") ?? extent
        restarts = try fields.choices("restart", Restart.self) ?? restarts
        lists = try fields.choices("list", NodeList.self) ?? lists
        guard !points.isEmpty, !spans.isEmpty, !restarts.isEmpty, !lists.isEmpty else {
            throw fields.complaint("fault", "a list of points, spans, restarts or lists has at least one element")
        }
        try check(fields, topology)
        try fields.finish()
    }

    private func check(_ fields: FieldReader, _ topology: Scenario.Topology) throws(ChaosError) {
        if target == .store || kind == .powerFailure || kind.isOfShards || kind.isOfReplicas {
            return try checkStore(fields, topology)
        }
        if kind.isOfNetwork, target == .worker {
            throw fields.complaint(
                "on", "\(kind.rawValue) strikes links: store, node, minority, majority, ring or a node")
        }
        if !kind.isOfWorkers, target == .worker {
            throw fields.complaint("on", "\(kind.rawValue) strikes lock nodes: node, minority, majority or a node")
        }
        if kind == .otherNodes, target != .worker || topology.nodes < 3 {
            throw fields.complaint("on", "other-nodes makes a worker, beside three lock nodes or more")
        }
        if kind == .killProgram, target != .worker {
            throw fields.complaint("on", "kill-program strikes what a worker runs")
        }
        let isOfPrograms = { (point: String?) in point.map(Points.ofPrograms.contains) }
        if points.contains(where: { isOfPrograms($0) == (kind != .killProgram) }) {
            let known = Points.ofPrograms.joined(separator: " and ")
            throw fields.complaint("points", "kill-program, and nothing else, strikes at \(known)")
        }
        if !kind.isOfNetwork, target == .ring { throw fields.complaint("on", "a ring is made of links, not of nodes") }
        if target != .worker, points != [nil] { throw fields.complaint("points", "only workers come to points") }
        if target != .worker, topology.nodes == 0 { throw fields.complaint("on", "there are no lock nodes") }
        if case .named(let name) = target, !(1...max(1, topology.nodes)).contains(where: { name == "node-\($0)" }) {
            throw fields.complaint("on", "there is no \(name): there are node-1 to node-\(topology.nodes)")
        }
    }

    private func checkStore(_ fields: FieldReader, _ topology: Scenario.Topology) throws(ChaosError) {
        guard target == .store else { throw fields.complaint("on", "\(kind.rawValue) strikes the store") }
        guard [.kill, .pause, .powerFailure].contains(kind) || kind.isOfShards || kind.isOfReplicas || kind.isOfNetwork
        else {
            throw fields.complaint(
                "fault",
                "the store's faults are kill, pause, power-failure, lag, cut-off, failover, reshard, reshard-fix and "
                    + "reshard-failover, and those of links, such as delay and drop-replies")
        }
        if kind.isOfNetwork, topology.replicas + topology.shards > 0 {
            throw fields.complaint(
                "fault", "clients would bypass the store's link: take 'replicas' and 'shards' out of the topology")
        }
        if kind.isOfShards, topology.shards == 0 {
            throw fields.complaint(
                "fault", "\(kind.rawValue) needs a Redis Cluster: write 'shards: 3' into the topology")
        }
        if topology.shards > 0, kind == .cutOff || kind == .powerFailure || !kind.isOfShards && topology.replicas == 0 {
            throw fields.complaint(
                "fault",
                "a Redis Cluster has reshard and reshard-fix, and with replicas kill, pause, lag, failover and "
                    + "reshard-failover")
        }
        if kind.isOfReplicas, topology.replicas == 0 {
            throw fields.complaint("fault", "\(kind.rawValue) needs replicas: write 'replicas: 2' into the topology")
        }
        if points != [nil] { throw fields.complaint("points", "only workers come to points") }
        let possible: [Restart] =
            topology.replicas > 0 ? [.data, .empty] : [.data, .cut, .snapshot] + (topology.nodes == 0 ? [.empty] : [])
        guard restarts.allSatisfy(possible.contains) else {
            throw fields.complaint(
                "restart", "this store restarts with: \(possible.map(\.rawValue).joined(separator: ", "))")
        }
    }

    /// Refuses a fault that would strike nothing.
    fileprivate func checkReach(_ fields: FieldReader, in scenario: Scenario) throws(ChaosError) {
        if target == .minority || target == .ring, scenario.topology.nodes < 3 {
            throw fields.complaint("on", "a minority or a ring needs three lock nodes or more")
        }
        if scenario.application != nil { return try checkReachInApplication(fields) }
        if kind == .pause, target == .worker, points.contains(nil) {
            throw fields.complaint("points", "say at which points workers are paused")
        }
        let workload: Workload.Kind = scenario.workload.kind
        for case let point? in points where kind != .killProgram && !Points.reached(by: workload).contains(point) {
            throw fields.complaint("points", "the workload \(workload) never comes to \(point)")
        }
    }

    private func checkReachInApplication(_ fields: FieldReader) throws(ChaosError) {
        if kind == .otherNodes { throw fields.complaint("fault", "other-nodes needs one of Holdfast's own workloads") }
        for case let point? in points where !Points.ofApplications.contains(point) && !Points.isOwn(point) {
            let known: String = (["any"] + Points.ofApplications + ["app.NAME"]).joined(separator: ", ")
            throw fields.complaint("points", "an application never comes to \(point); it has: \(known)")
        }
    }

    private static func target(_ text: String, _ fields: FieldReader) throws(ChaosError) -> Target {
        switch text {
        case "worker": return .worker
        case "node": return .node
        case "minority": return .minority
        case "majority": return .majority
        case "all": return .all
        case "ring": return .ring
        case "store": return .store
        default:
            guard text.hasPrefix("node-") else {
                throw fields.complaint(
                    "on", "worker, store, node, minority, majority, all, ring or a name such as node-2, not \(text)")
            }
            return .named(text)
        }
    }

    /// `1s` or `1s..2s`.
    private static func ranges(
        _ texts: [String], _ fields: FieldReader
    ) throws(ChaosError) -> [ClosedRange<Duration>] {
        var ranges: [ClosedRange<Duration>] = []
        for text in texts {
            let parts = text.split(separator: /\.{2,3}/, omittingEmptySubsequences: false).map(String.init)
            guard (1...2).contains(parts.count) else { throw fields.complaint("for", "1s or 1s..2s, not \(text)") }
            let low = try fields.span(parts[0], of: "for")
            let high = try fields.span(parts[parts.count - 1], of: "for")
            guard low <= high else {
                let hint: String = parts[0].last?.isNumber == true ? ": a number without a unit means seconds" : ""
                throw fields.complaint("for", "\(text) ends before it begins\(hint)")
            }
            ranges.append(low...high)
        }
        return ranges
    }
}
