import HoldfastYAML

extension FileReview {
    /// Checks a task of Celery workers, as far as the file says where they are.
    mutating func checkCelery(_ tool: ToolDescription, _ node: FileNode, _ place: String) {
        let task = tool.celery ?? ""
        if task.isEmpty || task.contains(where: \.isWhitespace) {
            note(node, place, ["celery"], "'\(task)' is not the name of a task, such as billing.send_invoice")
        }
        if let queue = tool.queue, !(1...200).contains(queue.utf8.count) || queue.utf8.contains(0) {
            note(node, place, ["queue"], "the name of a queue has 1 to 200 bytes")
        }
        checkURL(tool.broker, "broker", ["redis", "rediss", "amqp", "amqps", "pyamqp"], node, place)
        checkURL(tool.results, "results", ["redis", "rediss", "rpc"], node, place)
        if tool.linksResult == true, tool.results?.hasPrefix("rpc:") == true {
            note(node, place, ["link_result"], "this needs the results in Redis")
        }
        if tool.broker?.hasPrefix("redis") == true, tool.results?.hasPrefix("rpc:") == true {
            note(node, place, ["results"], "rpc:// needs RabbitMQ; name the Redis server that has the results")
        }
    }

    private mutating func checkURL(
        _ url: String?, _ member: String, _ schemes: [String], _ node: FileNode, _ place: String
    ) {
        guard let url else { return }
        do {
            let template = try Template(url)
            if !template.arguments.isEmpty {
                return note(node, place, [member], "no argument may stand here; write ${NAME} for a variable")
            }
            // The value of a variable is known only when the agent runs.
            guard !url.hasPrefix("$") else { return }
            let scheme = String(url.prefix { $0 != ":" })
            guard url.contains("://"), schemes.contains(scheme) else {
                let known = schemes.map { $0 + "://" }.joined(separator: ", ")
                return note(node, place, [member], "a URL with one of \(known) is expected, or a variable")
            }
            let authority = url.dropFirst(scheme.count + 3).prefix { $0 != "/" }
            guard let end = authority.lastIndex(of: "@"), let colon = authority[..<end].firstIndex(of: ":") else {
                return
            }
            let password = authority[authority.index(after: colon)..<end]
            if !password.isEmpty, !password.hasPrefix("$") {
                note(
                    node, place, [member],
                    "put the password into a variable and write ${NAME}: each run stores what this file says")
            }
        } catch {
            note(node, place, [member], error.message)
        }
    }
}
