// The numbers that tell the files of a series apart. Their copies in another size or format usually have the same.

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

    private static func numbers(_ location: [UInt8]) -> Key {
        location.split { !(UInt8(ascii: "0")...UInt8(ascii: "9")).contains($0) }.map {
            $0.drop { $0 == UInt8(ascii: "0") }
        }
    }
}
