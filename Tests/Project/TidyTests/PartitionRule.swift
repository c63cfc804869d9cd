import Foundation

extension Rule {
    /// The public types that stand for the whole store must keep their released `client`, whose own commands reach
    /// only the first partition of a cluster. The compiler cannot keep their code from using it.
    static let partition = Rule(name: "partition") { file in
        guard file.isSwift, file.module != nil, file.contains("client.") else { return [] }
        let wholeType =
            /(extension|struct|class) (AgentRuns|Queue|Job(Administration|Group|sOverview)|CronTable|Worker)[ :]/
        let command = /(^|[^.\w]|self\.)client\.(send|run|pipeline|scan|members|statuses|fields|withBlocking\w+)[ (]/
        var isInWholeType = false
        return file.lines.enumerated().compactMap { index, line in
            if line.first?.isLetter == true { isInWholeType = line.contains(wholeType) }
            guard isInWholeType, line.contains("client."), SourceFile.code(line).contains(command) else { return nil }
            return (index + 1, "this client is the whole store: send the command through one of its partitions")
        }
    }
}
