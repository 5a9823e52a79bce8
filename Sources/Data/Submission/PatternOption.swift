// A pattern as the user typed it, so that one that applies to no file can be named.

internal import ClusterModel

struct PatternOption {
    let flag: String
    let value: [UInt8]
    let applies: (SourceReference) -> Bool

    var warning: String { "\(flag) '\(String(decoding: value, as: UTF8.self))' applies to no file" }
}
