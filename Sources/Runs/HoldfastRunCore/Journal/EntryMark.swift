/// Something that the store does together with an entry of the journal. It cannot tell that from the entry, whose data
/// may be encrypted. Marks are not stored.
package enum EntryMark: Sendable, Hashable {
    /// The label is that of ``RunQuestion/label(at:)``.
    case opensQuestion(CallPlace, label: String)
    case closesQuestion(CallPlace)
    /// The job is cancelled with the run.
    case ownsJob(String)
    /// The end of that run wakes this one.
    case awaitsRun(String)
    /// The entry is a model's answer that begins no position, so the run keeps the jobs of its open calls.
    case keepsJobs
    /// The conversation gets the reads of the entry. `tagged` takes the place of those under ``ReadSet/tagKey``.
    case carriesReads(replacing: Bool, tagged: String? = nil)
    /// The run returns to the process that keeps its execution.
    case returnsTo(lane: String, worker: String)
    /// The entry has the newest value of this name.
    case publishes(String)
    /// The entry is the reply to this request.
    case repliesTo(String)
    /// The run has got on, so it was not what killed its earlier workers.
    case forgivesCrashes
    /// The run ends with this work unfinished.
    case owes([UnfinishedWork])
    /// The run has done the work with these keys, which other runs may owe.
    case settles([String])
    /// The run ends with effects that a run above may undo, so its record must stay as long as that one.
    case isUndoable

    /// The form that `RunScripts.append` reads.
    package var json: JSONValue {
        switch self {
        case .opensQuestion(let place, let label): ["opensQuestion": .string("\(place)"), "label": .string(label)]
        case .closesQuestion(let place): ["closesQuestion": .string("\(place)")]
        case .ownsJob(let job): ["ownsJob": .string(job)]
        case .awaitsRun(let run): ["awaitsRun": .string(run)]
        case .keepsJobs: ["keepsJobs": true]
        case .carriesReads(let replacing, let tagged):
            [
                "carriesReads": true, "replacing": .bool(replacing),
                "whole": JSONValue(texts: tagged.map { [ReadSet.tagKey: $0] } ?? [:]),
            ]
        case .returnsTo(let lane, let worker): ["returnsTo": .string("\(lane) \(worker)")]
        case .publishes(let name): ["publishes": .string(name)]
        case .repliesTo(let request): ["repliesTo": .string(request)]
        case .forgivesCrashes: ["forgivesCrashes": true]
        case .owes(let work): ["owes": work.note]
        case .settles(let keys): ["settles": .texts(keys)]
        case .isUndoable: ["isUndoable": true]
        }
    }
}
