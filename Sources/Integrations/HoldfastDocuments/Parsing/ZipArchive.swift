import CZlib
import Foundation
import HoldfastProcess

/// The files in a ZIP archive: what Word, LibreOffice and makers of e-books save is one.
struct ZipArchive {
    /// One file of an office document is rarely larger than a few megabytes.
    static let largestFile = 256 << 20

    private struct Entry {
        var method: Int
        var compressed: Int
        var size: Int
        var offset: Int
    }

    private let file: FileHandle
    private var entries: [String: Entry] = [:]

    /// - Throws: ``DocumentError`` with `storage`, or with `unreadable` if it is no archive or cut off.
    init(_ path: String) throws {
        do { file = try FileHandle(forReadingFrom: URL(filePath: path)) } catch {
            throw DocumentError(.storage, "cannot open \(path): \(error.systemReason)")
        }
        // The list of the files is at the end, before a comment of up to 64 KiB.
        let length = Int(try file.seekToEnd())
        let tail = try read(at: max(0, length - 65_557), count: 65_557)
        guard let end = tail.lastRange(of: [0x50, 0x4B, 5, 6])?.lowerBound, tail.count - end >= 22 else {
            throw Self.damaged
        }
        let list = try read(at: tail.number(4, at: end + 16), count: tail.number(4, at: end + 12))
        var place = 0
        while place + 46 <= list.count, list[place..<place + 4] == [0x50, 0x4B, 1, 2] {
            let name = place + 46..<place + 46 + list.number(2, at: place + 28)
            guard name.upperBound <= list.count else { throw Self.damaged }
            entries[String(decoding: list[name], as: UTF8.self)] = Entry(
                method: list.number(2, at: place + 10), compressed: list.number(4, at: place + 20),
                size: list.number(4, at: place + 24), offset: list.number(4, at: place + 42))
            place = name.upperBound + list.number(2, at: place + 30) + list.number(2, at: place + 32)
        }
    }

    var names: [String] { Array(entries.keys) }

    /// - Returns: nil if there is no such file.
    /// - Throws: ``DocumentError`` with `unreadable`.
    func content(of name: String) throws -> [UInt8]? {
        guard let entry = entries[name] else { return nil }
        guard entry.size <= Self.largestFile, entry.compressed <= Self.largestFile else {
            throw DocumentError(.unreadable, "\(name) in it is larger than \(Self.largestFile >> 20) MiB")
        }
        let head = try read(at: entry.offset, count: 30)
        guard head.count == 30, head.starts(with: [0x50, 0x4B, 3, 4]) else { throw Self.damaged }
        let start = entry.offset + 30 + head.number(2, at: 26) + head.number(2, at: 28)
        let stored = try read(at: start, count: entry.compressed)
        guard stored.count == entry.compressed else { throw Self.damaged }
        if entry.method == 0 { return stored }
        guard entry.method == 8 else { throw Self.damaged }
        var written = Int64(0)
        let content = [UInt8](unsafeUninitializedCapacity: entry.size) { buffer, count in
            written = hf_inflate_raw(stored, stored.count, buffer.baseAddress, entry.size)
            count = Int(max(0, written))
        }
        guard written == Int64(entry.size) else { throw Self.damaged }
        return content
    }

    private func read(at offset: Int, count: Int) throws -> [UInt8] {
        try file.seek(toOffset: UInt64(offset))
        return Array(try file.read(upToCount: count) ?? Data())
    }

    private static let damaged = DocumentError(.unreadable, "its archive is damaged or cut off")
}

extension [UInt8] {
    /// A number whose lowest byte comes first.
    fileprivate func number(_ bytes: Int, at place: Int) -> Int {
        self[place..<place + bytes].reversed().reduce(0) { $0 << 8 | Int($1) }
    }

    fileprivate func lastRange(of bytes: [UInt8]) -> Range<Int>? {
        guard count >= bytes.count else { return nil }
        return stride(from: count - bytes.count, through: 0, by: -1)
            .first { self[$0..<$0 + bytes.count].elementsEqual(bytes) }
            .map { $0..<$0 + bytes.count }
    }
}
