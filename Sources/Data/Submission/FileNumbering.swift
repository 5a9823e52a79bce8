// The numbers that tell the files of a series apart. Their copies in another size or format usually have the same.

internal import ClusterModel

struct FileNumbering {
    typealias Key = [ArraySlice<UInt8>]

    /// The positions of the numbers that all files share, such as a shelf mark or a width.
    private let fixed: [Int]

    init(of locations: [[UInt8]]) {
        let all: [Key] = locations.map(Self.numbers)
        fixed = (all.first ?? []).indices.filter { index in
            all.allSatisfy { $0.dropFirst(index).first == all[0][index] }
        }
    }

    /// The other numbers of a file or, without any, its name.
    func key(_ location: [UInt8]) -> Key {
        let own: Key = Self.numbers(location).enumerated().filter { !fixed.contains($0.offset) }.map(\.element)
        return own.isEmpty ? [RawPath.name(of: location).prefix { $0 != RawPath.dot }] : own
    }

    /// Each number, and the letters that follow it, as in "12v".
    private static func numbers(_ location: [UInt8]) -> Key {
        location.split { !(UInt8(ascii: "0")...UInt8(ascii: "9")).contains($0) }.flatMap { digits in
            [
                digits.drop { $0 == UInt8(ascii: "0") },
                location[digits.endIndex...].prefix { (UInt8(ascii: "a")...UInt8(ascii: "z")).contains($0 | 0x20) },
            ]
        }
    }
}
