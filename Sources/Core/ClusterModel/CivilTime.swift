// UTC date conversion, parsing and formatting without a calendar library, for the timestamps in responses of cloud
// services, request signatures and exports.

/// A second of the proleptic Gregorian calendar, UTC. The algorithms are Howard Hinnant's ("chrono-compatible low-level
/// date algorithms").
package struct CivilTime: Hashable, Sendable {
    private static let months = ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"]

    package let year: Int
    /// 1...12 and 1...31.
    package let month: Int
    package let day: Int
    package let hour: Int
    package let minute: Int
    /// Up to 60: a leap second, which counts as the one after it.
    package let second: Int

    package init(secondsSince1970 seconds: Int64) {
        let (days, rest) = seconds.quotientAndRemainder(dividingBy: 86_400)
        let clock = Int(rest < 0 ? rest + 86_400 : rest)
        (hour, minute, second) = (clock / 3_600, clock / 60 % 60, clock % 60)
        let shifted = Int(rest < 0 ? days - 1 : days) + 719_468
        let era = (shifted >= 0 ? shifted : shifted - 146_096) / 146_097
        let dayOfEra = shifted - era * 146_097
        let yearOfEra = (dayOfEra - dayOfEra / 1_460 + dayOfEra / 36_524 - dayOfEra / 146_096) / 365
        let dayOfYear = dayOfEra - (365 * yearOfEra + yearOfEra / 4 - yearOfEra / 100)
        let shiftedMonth = (5 * dayOfYear + 2) / 153
        day = dayOfYear - (153 * shiftedMonth + 2) / 5 + 1
        month = shiftedMonth < 10 ? shiftedMonth + 3 : shiftedMonth - 9
        year = yearOfEra + era * 400 + (month <= 2 ? 1 : 0)
    }

    private init?(year: Int?, month: Int?, day: Int?, hour: Int?, minute: Int?, second: Int?) {
        guard let year, let month, let day, let hour, let minute, let second, (1...12).contains(month),
            (1...31).contains(day), hour < 24, minute < 60, second <= 60
        else { return nil }
        (self.year, self.month, self.day) = (year, month, day)
        (self.hour, self.minute, self.second) = (hour, minute, second)
    }

    /// The time with which `bytes` begin: "2017-09-18T08:22:00". Nil for anything else.
    package init?(beginning bytes: [UInt8]) {
        guard bytes.count >= 19, bytes[4] == UInt8(ascii: "-"), bytes[7] == UInt8(ascii: "-"),
            bytes[10] | 0x20 == UInt8(ascii: "t"), bytes[13] == UInt8(ascii: ":"), bytes[16] == UInt8(ascii: ":")
        else { return nil }
        self.init(
            year: Self.number(bytes[0..<4]), month: Self.number(bytes[5..<7]), day: Self.number(bytes[8..<10]),
            hour: Self.number(bytes[11..<13]), minute: Self.number(bytes[14..<16]), second: Self.number(bytes[17..<19]))
    }

    /// "Mon, 19 Sep 2016 18:29:47 GMT", as mail and HTTP have it. Nil for anything else.
    package init?(mail text: some StringProtocol) {
        let words = text.split(separator: " ")
        guard words.count == 6, words[5] == "GMT" || words[5] == "UTC", words[3].utf8.count == 4,
            let month = Self.months.firstIndex(of: String(words[2]))
        else { return nil }
        let clock = words[4].split(separator: ":", omittingEmptySubsequences: false)
        guard clock.count == 3 else { return nil }
        self.init(
            year: Self.number(words[3].utf8), month: month + 1, day: Self.number(words[1].utf8),
            hour: Self.number(clock[0].utf8), minute: Self.number(clock[1].utf8), second: Self.number(clock[2].utf8))
    }

    package var secondsSince1970: Int64 {
        let shiftedYear = month <= 2 ? year - 1 : year
        let era = (shiftedYear >= 0 ? shiftedYear : shiftedYear - 399) / 400
        let yearOfEra = shiftedYear - era * 400
        let dayOfYear = (153 * (month > 2 ? month - 3 : month + 9) + 2) / 5 + day - 1
        let days = era * 146_097 + yearOfEra * 365 + yearOfEra / 4 - yearOfEra / 100 + dayOfYear - 719_468
        // Wrapping: the first and the last second of 64 bits have days that begin or end beyond them.
        return Int64(days &* 86_400 &+ hour * 3_600 &+ minute * 60 &+ second)
    }

    /// "2017-09-18T08:22:00".
    package var text: String { "\(Self.padded(year, 4))-\(Self.padded(month))-\(Self.padded(day))T\(clock)" }

    /// "08:22:00".
    package var clock: String { "\(Self.padded(hour)):\(Self.padded(minute)):\(Self.padded(second))" }

    private static func padded(_ number: Int, _ width: Int = 2) -> String {
        let text = String(number)
        return String(repeating: "0", count: max(0, width - text.utf8.count)) + text
    }

    /// A number of at most nine digits; nil for anything else.
    package static func number(_ digits: some Collection<UInt8>) -> Int? {
        guard (1...9).contains(digits.count),
            digits.allSatisfy({ (UInt8(ascii: "0")...UInt8(ascii: "9")).contains($0) })
        else { return nil }
        return digits.reduce(0) { $0 * 10 + Int($1 - UInt8(ascii: "0")) }
    }
}
