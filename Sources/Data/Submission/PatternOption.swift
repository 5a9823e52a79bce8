// A pattern as the user typed it, so that one that applies to no file can be named.

struct PatternOption {
    let flag: String
    let value: [UInt8]
    let applies: (FeedItem) -> Bool

    var warning: String { "\(flag) '\(String(decoding: value, as: UTF8.self))' applies to no file" }
}
