public import HoldfastAgents
import HoldfastRuntime

extension AnyTool {
    /// A tool that sends an unprotected task: if the task fails or is interrupted, a person is asked. See
    /// ``celery(name:description:parameters:task:queue:effect:client:options:)``.
    public static func celery(
        name: String, description: String, parameters: JSONSchema, task: String, queue: String = "celery",
        client: CeleryClient, options: CeleryOptions = CeleryOptions()
    ) -> AnyTool {
        .celery(
            name: name, description: description, parameters: parameters, task: task, queue: queue,
            effect: .unprotected(onUnknown: .askHuman), client: client, options: options)
    }

    /// A tool that sends a task to Celery workers. The task gets the arguments of the call as keyword arguments, and
    /// says that it did nothing with an exception named `Refused`. A durable run waits for the result without a worker.
    ///
    /// The task is named after the key of the call, so an interrupted attempt finds the task and sends no second one.
    /// That does not bind Celery: if its worker dies, a task can be lost, or run twice if it has `acks_late`.
    ///
    /// - Parameters:
    ///   - task: The name under which the workers know the task, such as `billing.send_invoice`.
    ///   - queue: Where the workers listen; `celery` is Celery's default.
    ///   - effect: What happens if the task runs twice. Its `root_id` is the same each time.
    public static func celery(
        name: String, description: String, parameters: JSONSchema, task: String, queue: String = "celery",
        effect: ToolEffect, client: CeleryClient, options: CeleryOptions = CeleryOptions()
    ) -> AnyTool {
        .delegating(name: name, description: description, parameters: parameters, effect: effect) { call, context in
            let id: String = ToolContext.taskID(context.workName, context.generation)
            let task = CeleryTask(
                id: id, name: task, queue: queue, keywords: call, options: options, root: context.workName,
                witness: context.witness)
            let runtime = client.runtime
            // Many tasks are quick: look a few times before the run gives up its worker.
            var glances: [Duration] = context.attempt == 1 ? [50, 100, 200, 400].map { .milliseconds($0) } : []
            while true {
                let verdict: CeleryVerdict
                do throws(CeleryError) {
                    verdict = CeleryVerdict(try await client.send(task), of: task, now: runtime.wallTime)
                } catch {
                    verdict = CeleryVerdict(error, attempt: context.attempt)
                    glances = []
                }
                switch verdict {
                case .succeeded(let value): return value
                case .failed(let error): throw error
                case .wait(let pause, let reason) where glances.isEmpty:
                    throw ToolWait.until(runtime.wallTime.advanced(by: pause), because: reason)
                case .wait: try await runtime.sleep(for: glances.removeFirst())
                }
            }
        }
    }
}
