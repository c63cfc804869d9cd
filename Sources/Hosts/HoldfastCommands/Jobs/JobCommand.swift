import ArgumentParser

struct JobCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "job", abstract: "Show, await, cancel, stop, requeue or delete single jobs.",
        discussion: """
            Each change is atomic: if a worker takes the job at the same time, the job is either taken or changed, \
            never both.

            Exit status: 1 if there is no such job or its state does not allow the change. That job stays as it \
            is, and the ids behind it are not tried.

            Examples:
              holdfast job show report-2026
              holdfast job cancel report-2026
            """,
        subcommands: [
            JobList.self, JobShow.self, JobWait.self, JobCancel.self, JobStop.self, JobRequeue.self, JobDelete.self,
        ])
}
