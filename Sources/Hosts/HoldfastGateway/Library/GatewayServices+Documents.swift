import HTTPTypes
import HoldfastAgents
import HoldfastDocuments
import Hummingbird

/// The routes of documents.
extension GatewayServices {
    var documentEndpoints: [Endpoint] {
        let document: String = "/v1/collections/{collection}/documents/{document}"
        return [
            Endpoint(
                .get, "/v1/collections", .read, group: "documents", name: "list_collections", "Lists the collections.",
                answers: [.json(.list("CollectionList", "collections", of: ["type": "string"]), "Their names.")]
            ) { call in
                let names: [String] = try await openLibrary().collectionNames().filter {
                    call.caller.limits.allows(.collection, $0)
                }
                return Response(json: ["collections": .array(names.map { .string($0) })])
            }.applyingLimits,
            Endpoint(
                .get, "/v1/collections/{collection}/documents", .read, group: "documents", name: "list_documents",
                "Lists the documents of a collection.",
                answers: [.json(.list("DocumentList", "documents", of: DocumentInfo.shape.schema), "The documents.")]
            ) { call in
                Response(json: [
                    "documents": .array(try await collection(call).documents().map(DocumentInfo.shape.json))
                ])
            },
            Endpoint(
                .put, document, .run, group: "documents", name: "add_document",
                "Adds a document, or replaces it, and indexes it. A missing collection is made.", body: .document,
                answers: [.json(DocumentInfo.shape.schema, "A search finds the document now.")]
            ) { call in
                let collection: DocumentCollection = try await openLibrary().collection(call["collection"])
                return Response(
                    json: DocumentInfo.shape.json(try await collection.add(call.bytes, as: call["document"])))
            },
            Endpoint(
                .get, document, .read, group: "documents", name: "get_document", "Shows the state of a document.",
                answers: [.json(DocumentInfo.shape.schema, "The document.")]
            ) { call in
                guard let info = try await collection(call).document(call["document"]) else { throw noDocument(call) }
                return Response(json: DocumentInfo.shape.json(info))
            },
            Endpoint(
                .delete, document, .run, group: "documents", name: "remove_document", "Removes a document.",
                answers: [.init(status: .noContent, description: "The document is gone.")]
            ) { call in
                guard try await collection(call).remove(call["document"]) else { throw noDocument(call) }
                return Response(status: .noContent)
            },
            Endpoint(
                .get, "/v1/collections/{collection}/search", .read, group: "documents", name: "search_documents",
                "Finds the passages that answer a question best.",
                parameters: [
                    .init(name: "q", schema: .string(length: 1...2000, description: "The question."), isRequired: true),
                    .init(name: "document", schema: .string(length: 1...4096, description: "Searches only this one.")),
                    .init(name: "limit", schema: .integer(1...Int64(DocumentCollection.mostPassages), default: 8)),
                ], answers: [.json(.list("PassageList", "passages", of: Passage.shape.schema), "The best come first.")]
            ) { call in
                let passages: [Passage] = try await collection(call).search(
                    call.text("q") ?? "", limit: call.integer("limit") ?? 8, in: call.text("document"))
                return Response(json: ["passages": .array(passages.map(Passage.shape.json))])
            },
        ]
    }

    func openLibrary() throws(Refusal) -> DocumentLibrary {
        guard let library else {
            throw Refusal(.notFound, "no-library", "this gateway has no documents and memory: start it with --library")
        }
        return library
    }

    private func collection(_ call: Call) async throws -> DocumentCollection {
        let (library, name): (DocumentLibrary, String) = (try openLibrary(), call["collection"])
        // The library's own error names its directory and its other collections.
        guard try await library.collectionNames().contains(name) else {
            throw Refusal(.notFound, "not-found", "there is no collection \(name.prefix(100)): see /v1/collections")
        }
        return try await library.collection(name, mustExist: true)
    }

    private func noDocument(_ call: Call) -> Refusal {
        Refusal(.notFound, "not-found", "the collection has no document \(call["document"].prefix(200))")
    }
}

extension DocumentInfo {
    fileprivate static let shape = AnswerShape<Self>(
        "Document",
        required: [
            .init("name", \.name), .init("state", \.state.rawValue, schema: .choice(["waiting", "indexed", "failed"])),
            .init("parts", \.parts), .init("bytes", { Int($0.bytes) }), .init("uploaded", \.uploaded),
        ],
        optional: [
            .init("title", \.title), .init("problem", \.problem, "Why it could not be indexed."),
            .init("remark", \.remark, "What the index lacks."),
        ])
}

extension Passage {
    fileprivate static let shape = AnswerShape<Self>(
        "Passage",
        required: [
            .init("document", \.document), .init("heading", \.heading), .init("text", \.text), .init("score", \.score),
        ],
        optional: [.init("title", \.title), .init("page", \.page), .init("line", \.line)])
}
