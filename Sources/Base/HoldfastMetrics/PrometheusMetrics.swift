public import CoreMetrics
import Synchronization

/// Collects the metrics that a program reports to swift-metrics, and writes them in Prometheus' text format.
///
/// Labels are converted to Prometheus' naming conventions: every character except letters, digits, `_` and `:` becomes
/// `_`, counters end in `_total`, and timers in `_seconds`. Timers and aggregating recorders become histograms with
/// fixed buckets; meters and other recorders become gauges. All users of the same name and dimensions share one series.
/// A series is never removed, because a counter that disappears and starts again would look like a restart.
///
/// Format: https://prometheus.io/docs/instrumenting/exposition_formats/ (text, version 0.0.4).
public final class PrometheusMetrics: MetricsFactory {
    /// The maximum number of series, so that unlimited dimensions cannot use up the memory. Values for further series
    /// are discarded, and `holdfast_metrics_dropped_series` counts these series. A worker of 1000 queues, which is the
    /// maximum, has 26,000.
    public static let maximumSeries = 100_000

    /// The histogram buckets for durations, in seconds: from a millisecond to half an hour.
    public static let timeBuckets: [Double] = [
        0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60, 300, 1800,
    ]
    /// The histogram buckets for all other recorders.
    public static let countBuckets: [Double] = [1, 2, 5, 10, 20, 50, 100, 200, 500, 1000, 10_000, 100_000]

    private struct State {
        var families: [String: Family] = [:]
        var help: [String: String] = [:]
        var seriesCount = 0
        var dropped = 0
    }

    private let state = Mutex(State())

    public init() {}

    /// Sets the text of a metric's `# HELP` line.
    public func describe(_ label: String, _ help: String) {
        state.withLock { $0.help[PrometheusName.metric(label)] = help }
    }

    /// All series in Prometheus' text format, ordered by name.
    public func text() -> String {
        let (families, help, dropped) = state.withLock { ($0.families, $0.help, $0.dropped) }
        var text = ""
        for (name, family) in families.sorted(by: { $0.key < $1.key }) {
            let described = family.label.flatMap { help[$0] }
            family.write(name, help: described, to: &text)
        }
        let own = "holdfast_metrics_dropped_series"
        text += "# HELP \(own) Series above the limit of \(Self.maximumSeries); their values are discarded.\n"
        return text + "# TYPE \(own) gauge\n\(own) \(dropped)\n"
    }

    // MARK: - MetricsFactory

    public func makeCounter(label: String, dimensions: [(String, String)]) -> any CounterHandler {
        series(PrometheusName.counter(label), label, .counter, dimensions) { Sum() }
    }

    public func makeFloatingPointCounter(
        label: String, dimensions: [(String, String)]
    ) -> any FloatingPointCounterHandler {
        series(PrometheusName.counter(label), label, .counter, dimensions) { Sum() }
    }

    public func makeMeter(label: String, dimensions: [(String, String)]) -> any MeterHandler {
        series(PrometheusName.metric(label), label, .gauge, dimensions) { Gauge() }
    }

    public func makeRecorder(
        label: String, dimensions: [(String, String)], aggregate: Bool
    ) -> any RecorderHandler {
        let name = PrometheusName.metric(label)
        guard aggregate else { return series(name, label, .gauge, dimensions) { Gauge() } }
        let buckets = name.hasSuffix("_seconds") ? Self.timeBuckets : Self.countBuckets
        return series(name, label, .histogram, dimensions) { Distribution(buckets) }
    }

    public func makeTimer(label: String, dimensions: [(String, String)]) -> any TimerHandler {
        series(PrometheusName.timer(label), label, .histogram, dimensions) { Distribution(Self.timeBuckets) }
    }

    public func destroyCounter(_ handler: any CounterHandler) {}
    public func destroyFloatingPointCounter(_ handler: any FloatingPointCounterHandler) {}
    public func destroyMeter(_ handler: any MeterHandler) {}
    public func destroyRecorder(_ handler: any RecorderHandler) {}
    public func destroyTimer(_ handler: any TimerHandler) {}

    /// The series of a name and its dimensions; one that is not exposed when the bound is reached, or when the name is
    /// that of another kind of metric already.
    private func series<Kept: Series>(
        _ name: String, _ label: String, _ kind: Family.Kind, _ dimensions: [(String, String)], make: () -> Kept
    ) -> Kept {
        let labels = PrometheusName.labels(dimensions)
        return state.withLock { state in
            let known = state.families[name]?.series[labels]
            let isOfKind = state.families[name].map { $0.kind == kind } ?? true
            if let known = known as? Kept, isOfKind { return known }
            let made = make()
            guard isOfKind, known == nil, state.seriesCount < Self.maximumSeries else {
                state.dropped += 1
                return made
            }
            // In place: a copy of the family would cost as much as all its series.
            state.families[name, default: Family(kind: kind, label: PrometheusName.metric(label))]
                .series[labels] = made
            state.seriesCount += 1
            return made
        }
    }
}
