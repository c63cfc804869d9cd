import Foundation

/// Vectors of length 1, as the index keeps them: 32-bit floating-point numbers, the lowest byte first.
enum Vector {
    static func normalized(_ vector: [Float]) -> [Float] {
        let length = vector.reduce(0) { $0 + $1 * $1 }.squareRoot()
        return length > 0 ? vector.map { $0 / length } : vector
    }

    static func data(_ vector: [Float]) -> Data {
        normalized(vector).withUnsafeBytes { Data($0) }
    }

    static func floats(_ data: Data) -> [Float] {
        data.withUnsafeBytes { bytes in
            (0..<bytes.count / 4).map { bytes.loadUnaligned(fromByteOffset: 4 * $0, as: Float.self) }
        }
    }

    /// How near two directions are: 1 for the same, 0 for unrelated ones.
    static func similarity(_ vector: [Float], _ stored: UnsafeRawBufferPointer) -> Float {
        guard stored.count == vector.count * MemoryLayout<Float>.size else { return -1 }
        var lanes = SIMD8<Float>.zero
        var place = 0
        while place + 8 <= vector.count {
            let mine = vector.withUnsafeBytes { $0.loadUnaligned(fromByteOffset: place * 4, as: SIMD8<Float>.self) }
            lanes += mine * stored.loadUnaligned(fromByteOffset: place * 4, as: SIMD8<Float>.self)
            place += 8
        }
        var sum = lanes.sum()
        while place < vector.count {
            sum += vector[place] * stored.loadUnaligned(fromByteOffset: place * 4, as: Float.self)
            place += 1
        }
        return sum
    }
}
