import Glibc

/// The functions of libpq, PostgreSQL's client. The library is loaded at its first use, so that Holdfast builds and
/// runs on machines without it.
struct LibPQ: Sendable {
    typealias Text = UnsafePointer<CChar>
    typealias Texts = UnsafePointer<Text?>
    typealias Numbers = UnsafePointer<Int32>
    typealias NoticeProcessor = @convention(c) (UnsafeMutableRawPointer?, Text?) -> Void

    let connect: @convention(c) (Texts, Texts, Int32) -> OpaquePointer?
    let reset: @convention(c) (OpaquePointer) -> Void
    let setErrorVerbosity: @convention(c) (OpaquePointer, Int32) -> Int32
    let parseOptions: @convention(c) (Text, UnsafeMutableRawPointer?) -> OpaquePointer?
    let freeOptions: @convention(c) (OpaquePointer) -> Void
    let status: @convention(c) (OpaquePointer) -> Int32
    let transactionStatus: @convention(c) (OpaquePointer) -> Int32
    let errorMessage: @convention(c) (OpaquePointer) -> Text
    let socket: @convention(c) (OpaquePointer) -> Int32
    let setNoticeProcessor:
        @convention(c) (OpaquePointer, NoticeProcessor, UnsafeMutableRawPointer?) -> UnsafeRawPointer?
    let finish: @convention(c) (OpaquePointer) -> Void
    let execute: @convention(c) (OpaquePointer, Text) -> OpaquePointer?
    let executeWithParameters:
        @convention(c) (OpaquePointer, Text, Int32, UnsafeRawPointer?, Texts?, Numbers?, Numbers?, Int32) ->
            OpaquePointer?
    let resultStatus: @convention(c) (OpaquePointer) -> Int32
    let resultErrorField: @convention(c) (OpaquePointer, Int32) -> Text?
    let rowCount: @convention(c) (OpaquePointer) -> Int32
    let columnCount: @convention(c) (OpaquePointer) -> Int32
    let columnName: @convention(c) (OpaquePointer, Int32) -> Text?
    let columnType: @convention(c) (OpaquePointer, Int32) -> UInt32
    let value: @convention(c) (OpaquePointer, Int32, Int32) -> UnsafeRawPointer?
    let length: @convention(c) (OpaquePointer, Int32, Int32) -> Int32
    let isNull: @convention(c) (OpaquePointer, Int32, Int32) -> Int32
    let clear: @convention(c) (OpaquePointer) -> Void

    static let loaded: Result<LibPQ, PostgresError> = Result { () throws(PostgresError) in try LibPQ("libpq.so.5") }

    /// - Throws: ``PostgresError`` with `missingClient`.
    init(_ file: String) throws(PostgresError) {
        let missing: PostgresError = PostgresError(
            .missingClient, "PostgreSQL's client \(file) is missing: install Debian's package libpq5")
        guard let handle = dlopen(file, RTLD_NOW | RTLD_LOCAL) else { throw missing }
        func function<Function>(_ name: String) throws(PostgresError) -> Function {
            guard let address = dlsym(handle, name) else { throw missing }
            return unsafeBitCast(address, to: Function.self)
        }
        connect = try function("PQconnectdbParams")
        reset = try function("PQreset")
        setErrorVerbosity = try function("PQsetErrorVerbosity")
        parseOptions = try function("PQconninfoParse")
        freeOptions = try function("PQconninfoFree")
        status = try function("PQstatus")
        transactionStatus = try function("PQtransactionStatus")
        errorMessage = try function("PQerrorMessage")
        socket = try function("PQsocket")
        setNoticeProcessor = try function("PQsetNoticeProcessor")
        finish = try function("PQfinish")
        execute = try function("PQexec")
        executeWithParameters = try function("PQexecParams")
        resultStatus = try function("PQresultStatus")
        resultErrorField = try function("PQresultErrorField")
        rowCount = try function("PQntuples")
        columnCount = try function("PQnfields")
        columnName = try function("PQfname")
        columnType = try function("PQftype")
        value = try function("PQgetvalue")
        length = try function("PQgetlength")
        isNull = try function("PQgetisnull")
        clear = try function("PQclear")
    }
}
