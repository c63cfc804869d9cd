import HTTPTypes
import HoldfastAgents
import HoldfastJobs
import HoldfastRuntime

/// Which runs start by themselves, and when?
extension Dashboard {
    private static let schedulesOnPage: Int = 50

    var scheduleEndpoints: [Endpoint] {
        let path: String = "/schedules/{schedule}"
        return [
            page(
                "/schedules", "The schedules of runs.", parameters: [.init(name: "page", schema: .integer(1...400))],
                schedules),
            form("\(path)/pause", .operate, "Pauses a schedule.", back: "/schedules") { call, _ in
                try await services.check(schedule: call["schedule"], call.caller)
                try await services.runs.pause(schedule: call["schedule"])
            },
            form("\(path)/resume", .operate, "Resumes a schedule.", back: "/schedules") { call, _ in
                try await services.check(schedule: call["schedule"], call.caller)
                try await services.runs.resume(schedule: call["schedule"])
            },
            form("\(path)/runs", .operate, "Starts runs of a schedule.", back: "/schedules") { call, form in
                // A form that is sent twice starts one run.
                let id: String? = form["key"].isEmpty ? nil : RunNames.id(forKey: form["key"], of: call.caller.name)
                _ = try await services.start(schedule: call["schedule"], id: id, for: call.caller) { form[$0] }
            },
        ]
    }

    @Sendable private func schedules(_ call: Call) async throws -> Page {
        let all: [RunSchedule] = try await services.runs.schedules()
        let (number, paused): (Int, Int) = (call.integer("page") ?? 1, all.count(where: \.isPaused))
        let shown: ArraySlice<RunSchedule> = all.dropFirst((number - 1) * Self.schedulesOnPage)
        let headline: String = "\(all.count.of("schedule"))\(paused > 0 ? ", \(paused) paused" : "")"
        let mayChange: Bool = call.caller.scopes.contains(.operate)
        return Page(
            .schedules, paused > 0 ? .wait : .none, all.isEmpty ? "No run starts on a schedule" : headline, refresh: 5,
            """
            \(.when(all.isEmpty, .empty("Set one with client.schedule in Python, or with holdfast agent schedule.")))
            \(Markup(shown.prefix(Self.schedulesOnPage)) { card($0, mayChange: mayChange) })
            \(.pages("/schedules?page=", number, hasNext: shown.count > Self.schedulesOnPage))
            """)
    }

    private func card(_ one: RunSchedule, mayChange: Bool) -> Markup {
        let path: String = "/schedules/\(one.name.pathPart)"
        // GMT is Foundation's name for UTC.
        let zone: String = one.schedule.zone == "GMT" ? "UTC" : one.schedule.zone
        let runs: String = PageQuery(["agent": one.request.agent]).address("/runs")
        let controls: Markup = """
            <div class="row">
            \(one.isPaused ? Markup.button("\(path)/resume", "Resume") : Markup.button("\(path)/pause", "Pause"))
            \(.button("\(path)/runs", "Run now", [("key", services.runtime.randomHex(bytes: 8))]))
            <form class="row" method="post" action="\(path)/runs">
            <input type="datetime-local" name="since" required aria-label="Backfill \(one.name) since, in UTC">
            <button class="small">Backfill since then (UTC)</button></form></div>
            """
        return """
            <section id="schedule-\(one.name)"><h2>\(one.name)</h2><div class="sheet">
            \(.facts([
                ("State", one.isPaused ? Tone.wait.mark("paused") : Tone.good.mark("active")),
                ("Starts", "<a href=\"\(runs)\">\(one.request.agent)</a>"),
                ("Times", "<code>\(one.schedule.description)</code> in \(zone)"),
                ("Next", one.due.map(Markup.date)), ("Last", one.lastStarted.map(Markup.date)),
            ]))\(.when(mayChange, controls))</div></section>
            """
    }
}
