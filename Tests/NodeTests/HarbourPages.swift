// A page that Tesseract reads with low confidence, as often as a test needs one.

import Foundation

enum HarbourPages {
    static let image = TestPaths.repository + "/Tests/Fixtures/formats/eng_harbour_small.png"

    /// Writes copies that differ in the resolution that they tell, from 300 dpi on: each is a page of its own.
    static func write(_ count: Int, to directory: String) throws -> [String] {
        let original = try Data(contentsOf: URL(fileURLWithPath: image))
        return try (0..<count).map { number in
            let perMetre = UInt32(11_811 + 40 * number)
            let size = bytes(perMetre)
            let content = Array("pHYs".utf8) + size + size + [1]
            var copy = original
            // Behind the signature and the header.
            copy.replaceSubrange(37..<54, with: content + bytes(checksum(content)))
            let path = "\(directory)/harbour-\(number).png"
            try copy.write(to: URL(fileURLWithPath: path))
            return path
        }
    }

    private static func bytes(_ number: UInt32) -> [UInt8] {
        withUnsafeBytes(of: number.bigEndian) { Array($0) }
    }

    /// CRC-32, as PNG has it.
    private static func checksum(_ bytes: [UInt8]) -> UInt32 {
        var sum = UInt32.max
        for byte in bytes {
            sum ^= UInt32(byte)
            for _ in 0..<8 {
                let isOdd = !sum.isMultiple(of: 2)
                sum >>= 1
                if isOdd { sum ^= 0xEDB8_8320 }
            }
        }
        return ~sum
    }
}
