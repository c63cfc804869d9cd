import Algorithms
import HoldfastHistory

/// The time axis that all drawings of a report share, and how their numbers are written.
///
/// A drawing is as wide as its screen: only its marks are stretched. Its words stand beside and below it, so that they
/// can be read on a phone, too.
package struct Plot {
    /// Of the marks, before they are stretched.
    static let width = 950.0

    private let end: Double

    init(_ history: History) { end = max(1, Double(history.end)) }

    func x(_ time: Int64) -> Double { min(1, max(0, Double(time) / end)) * Self.width }

    /// A tenth of a pixel is enough, and keeps the page small.
    package static func number(_ value: Double) -> String {
        let tenths = (value * 10).rounded() / 10
        return tenths == tenths.rounded() ? String(Int(tenths)) : String(tenths)
    }

    static func milliseconds(_ value: Double) -> String {
        switch value {
        case ..<10: "\(hundredths(value)) ms"
        case ..<1000: "\(number(value)) ms"
        default: "\(hundredths(value / 1000)) s"
        }
    }

    package static func hundredths(_ value: Double) -> String {
        let rounded = (value * 100).rounded() / 100
        return rounded == rounded.rounded() ? String(Int(rounded)) : String(rounded)
    }

    /// At most 4000 marks, from the whole run, so that the page stays small. Among neighbours the heaviest stays.
    static func thinned<Mark>(_ marks: [Mark], weight: (Mark) -> Double = { _ in 0 }) -> [Mark] {
        marks.chunks(ofCount: (marks.count - 1) / 4000 + 1).compactMap { $0.max { weight($0) < weight($1) } }
    }

    /// A filled rectangle over a span of time, at least a pixel wide.
    func bar(from: Int64, to: Int64, y: Double, height: Double, style: String, title: String) -> String {
        let wide = max(1, x(to) - x(from))
        return "<rect class=\"\(style)\" x=\"\(Self.number(x(from)))\" y=\"\(Self.number(y))\" "
            + "width=\"\(Self.number(wide))\" height=\"\(Self.number(height))\">"
            + "<title>\(HTML.escape(title))</title></rect>"
    }

    /// All faults, over the whole height.
    func bands(_ history: History, height: Double) -> [String] {
        Self.thinned(history.faults).map { fault in
            bar(
                from: fault.began, to: fault.ended ?? fault.began, y: 0, height: height, style: "band",
                title: "\(fault)")
        }
    }

    /// The seconds of the run, for the axis of a drawing.
    var seconds: [(place: Double, text: String)] {
        (0...5).map { (Double($0) / 5, "\(Self.number(end / 5e9 * Double($0))) s") }
    }

    /// A horizontal line over the whole width.
    static func rule(y: Double) -> String { "<path class=\"rule\" d=\"M0 \(number(y))H\(number(width))\"/>" }

    /// - Parameters:
    ///   - names: What stands beside the marks, in a column of its own.
    ///   - axis: What stands below them, at these parts of the width.
    static func chart(
        height: Double, label: String, names: [String], marks: [String], axis: [(place: Double, text: String)]
    ) -> String {
        let tall = number(height)
        let words = axis.map { place, text in
            "<span style=\"left:\(number(place * 100))%\">\(text)</span>"
        }
        return "<div class=\"chart\"><svg height=\"\(tall)\" aria-hidden=\"true\">\(names.joined())</svg>"
            + "<svg height=\"\(tall)\" viewBox=\"0 0 \(number(width)) \(tall)\" preserveAspectRatio=\"none\" "
            + "role=\"img\" aria-label=\"\(label)\">\(marks.joined())</svg>"
            + "<div class=\"axis\">\(words.joined())</div></div>"
    }
}
