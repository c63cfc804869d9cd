/// A page, whose headline answers the question that it is opened for.
struct Page: Sendable {
    enum Tab: String, Sendable, CaseIterable {
        case questions = "/"
        case runs = "/runs"
        case effects = "/effects"
        case schedules = "/schedules"
        case costs = "/costs"
        case jobs = "/jobs"
        case locks = "/locks"

        var name: String {
            switch self {
            case .questions: "Needs you"
            case .runs: "Runs"
            case .effects: "Effects"
            case .schedules: "Schedules"
            case .costs: "Costs"
            case .jobs: "Jobs"
            case .locks: "Locks"
            }
        }
    }

    /// Nil for pages that say why something is not done.
    var tab: Tab?
    var tone = Tone.none
    var headline: String
    /// The time until the browser reads the page again, in seconds. 0 for a page that does not change.
    var refresh = 0
    /// The open questions and the runs with unfinished work, which the dashboard counts for every page.
    var questions = 0
    /// The runs with unfinished work, if the page itself has counted them.
    var unfinished: Int?
    /// The reader of the page.
    var caller: Caller = .anyone
    /// One clause for each shard of the store whose data the page lacks.
    var missingShards: [String] = []
    /// The switches that are set, if the reader may know them.
    var switches: [String] = []
    var content: Markup

    init(_ tab: Tab?, _ tone: Tone, _ headline: String, refresh: Int = 0, _ content: Markup) {
        self.tab = tab
        self.tone = tone
        self.headline = headline
        self.refresh = refresh
        self.content = content
    }

    var markup: Markup {
        """
        <!doctype html>
        <html lang="en">
        <head>
        <meta charset="utf-8">
        <meta name="viewport" content="width=device-width, initial-scale=1">
        <title>\(questions > 0 ? "(\(count)) " : "")\(headline) – Holdfast</title>
        <link rel="icon" href="/dashboard.svg">
        <link rel="stylesheet" href="/dashboard.css">
        <script src="/dashboard.js" defer></script>
        </head>
        <body data-refresh="\(refresh)">
        <a class="skip" href="#main">Skip to the content</a>
        <header class="top">
        <a class="brand" href="/">Holdfast</a>
        <nav aria-label="Pages">\(Markup(tabs, link))</nav>
        <button id="live" type="button" aria-pressed="true" title="This page updates itself" hidden>Live</button>
        \(.when(!caller.tokens.isEmpty, "<span class=\"who\">\(caller.name)</span>"))
        \(.when(caller.hasSecret, Self.signOut))
        </header>
        <main id="main" tabindex="-1">
        <h1 class="\((missingShards.isEmpty ? tone : .bad).rawValue)">\(headline)</h1>
        \(Markup(missingShards, Self.warning))\(switchNotice)\(content)
        </main>
        <p class="skip" id="news" role="status"></p>
        </body>
        </html>
        """
    }

    private static func warning(_ shard: String) -> Markup {
        "<p class=\"notice\"><strong>Lists and counts are incomplete:</strong> \(shard).</p>"
    }

    private var switchNotice: Markup {
        let rest: String = switches.count > 3 ? ", and \(switches.count - 3) more" : ""
        let notice: Markup = """
            <p class="notice" id="switched"><strong>Effects are stopped:</strong>
            \(switches.prefix(3).joined(separator: "; "))\(rest). <a href="/effects">See the switches</a></p>
            """
        return .when(!switches.isEmpty && tab != .effects, notice)
    }

    private var count: String { questions < 100 ? "\(questions)" : "99+" }

    /// The other pages are about everything, and so closed to a token with limits.
    private var tabs: [Tab] { tab == nil ? [] : caller.limits.isEmpty ? Tab.allCases : [.questions, .runs] }

    private func link(_ other: Tab) -> Markup {
        let current: Markup = other == tab ? " aria-current=\"page\"" : ""
        // It keeps its room while it is empty, so that the links after it do not move.
        let badge: Markup = .when(other == .questions, " <span class=\"count\">\(questions > 0 ? count : "")</span>")
        return "<a href=\"\(other.rawValue)\"\(current)>\(other.name)\(badge)</a>"
    }

    private static let signOut: Markup =
        "<form method=\"post\" action=\"/sign-out\"><button class=\"small\">Sign out</button></form>"
}
