import HoldfastAgents
import HoldfastHTTP
import HoldfastRaces

/// The state of the stand-in services in a race: a read shows the writes before it.
struct Records: Sendable {
    struct Access: Sendable, Equatable {
        let racer: Racer
        let record: String
        let isWrite: Bool
    }

    /// The crash file does not fit a request.
    struct Mistake: Error, Sendable {
        let reason: String
    }

    private(set) var values: [String: JSONValue]
    private(set) var accesses: [Access] = []
    /// The headers and fields in which the services tell and check versions, by the services' variables.
    private let versionNames: [String: Set<String>]

    init(_ data: [String: JSONValue], routes: [Route]) {
        values = data
        versionNames = Dictionary(grouping: routes, by: \.variable).mapValues { Set($0.compactMap(\.state.version)) }
    }

    /// The record that a request reads or writes; nil if it touches none.
    func name(for call: ServiceCall) throws(Mistake) -> String? {
        let route: Route = call.route
        guard route.forward == nil, route.isEffect || route.answer == nil else { return nil }
        let given: String? = try explained(call) { () throws(Template.Mistake) in
            try route.state.record?.text(in: call.fields.field)
        }
        let name: String? = given ?? call.path
        if let name, values[name] != nil { return name }
        if route.isEffect, route.state.givenField == nil { return nil }
        guard let name else { throw Mistake(reason: "\(route.title) has no path, so give it a 'record'") }
        let advice: String = given == nil ? ", or name another one in its 'record'" : ""
        throw Mistake(reason: "\(route.title) needs the record \(name.brief); add it to 'data'\(advice)")
    }

    mutating func read(_ name: String, by racer: Racer, _ call: ServiceCall) -> Answer {
        accesses.append(Access(racer: racer, record: name, isWrite: false))
        let names: Set<String> = versionNames[call.route.variable] ?? []
        var value: JSONValue = values[name] ?? [:]
        for field in names where !Route.State.isIfMatch(field) && value.array == nil {
            value = value.with([field: .integer(version(of: name))])
        }
        var answer: Answer = call.answer(value)
        if names.contains(where: Route.State.isIfMatch) {
            answer.headers = HTTPHeaders(
                answer.headers.fields + [.init(name: "ETag", value: "\"\(version(of: name))\"")])
        }
        return answer
    }

    /// The answer with which the service refuses a write; nil if it accepts the write.
    func refusal(of call: ServiceCall, to name: String) throws(Mistake) -> Answer? {
        if let given = call.version, given != "*", given.filter({ $0 != "\"" }) != "\(version(of: name))" {
            let status: Int = call.route.state.version.map(Route.State.isIfMatch) == true ? 412 : 409
            return call.refusal(status, "error: \(name) has changed since you read it")
        }
        let isAllowed: Bool? = try explained(call) { () throws(Template.Mistake) in
            try call.route.state.condition?.holds(in: scope(of: call, name))
        }
        return isAllowed == false ? call.refusal(409, "error: the state of \(name) does not allow this") : nil
    }

    /// Changes fields of a record, or appends to a list.
    mutating func write(_ name: String, by racer: Racer, _ call: ServiceCall) throws(Mistake) {
        let old: JSONValue = values[name] ?? [:]
        let computed: JSONValue? = try explained(call) { () throws(Template.Mistake) in
            guard let sets = call.route.state.sets else { return nil }
            return try Template.fill(.object(sets), from: scope(of: call, name))
        }
        if let list = old.array {
            values[name] = .array(list + [computed ?? call.fields])
            return accesses.append(Access(racer: racer, record: name, isWrite: true))
        }
        let changes: [String: JSONValue] =
            computed?.object ?? (call.fields.object ?? [:]).filter { old[$0.key] != nil }
        guard computed != nil || !changes.isEmpty else {
            throw Mistake(reason: "\(call.identity.brief) has no field of \(name); say in 'sets' what it changes")
        }
        // A sum with a slip in it becomes a text. That may be the same in every order, and the test would pass.
        for (field, new) in changes.sorted(by: { $0.key < $1.key }) where new.string != nil && new.decimal == nil {
            guard old[field]?.string == nil, old[field]?.decimal != nil else { continue }
            throw Mistake(
                reason: "the number in \(field) of \(name) would become the text \(new.text.brief); write a sum as in "
                    + "\"{\(field)} - 30\", with +, - or *")
        }
        values[name] = old.with(changes)
        accesses.append(Access(racer: racer, record: name, isWrite: true))
    }

    /// Counts the writes, from 1.
    private func version(of name: String) -> Int64 { Int64(accesses.count { $0.isWrite && $0.record == name } + 1) }

    /// The fields of the request, and those of the record under `old`.
    private func scope(of call: ServiceCall, _ name: String) -> Template.Scope {
        call.fields.with(["old": values[name] ?? [:]]).field
    }

    private func explained<Value>(_ call: ServiceCall, _ body: () throws(Template.Mistake) -> Value) throws(Mistake)
        -> Value
    {
        do { return try body() } catch {
            throw Mistake(
                reason: "in the entry of \(call.route.title), \(error). The request has \(call.fields.text.brief), "
                    + "and {old.FIELD} is a field of the record")
        }
    }
}
