// Times without a calendar library.

import ClusterModel
import TestHarness
import Testing

@Suite(.computes) struct CivilTimeTests {
    @Test(arguments: [
        (Int64(0), "1970-01-01T00:00:00"), (-1, "1969-12-31T23:59:59"), (951_782_400, "2000-02-29T00:00:00"),
        (1_709_251_199, "2024-02-29T23:59:59"), (4_107_542_399, "2100-02-28T23:59:59"),
        (4_107_542_400, "2100-03-01T00:00:00"), (253_402_300_799, "9999-12-31T23:59:59"),
    ])
    func `seconds and texts are the same moment`(seconds: Int64, text: String) {
        #expect(CivilTime(secondsSince1970: seconds).text == text)
        #expect(CivilTime(beginning: Array(text.utf8))?.secondsSince1970 == seconds)
    }

    @Test(arguments: [Int64.min, .min + 86_399, -62_167_219_201, .max - 86_400, .max])
    func `no second traps`(seconds: Int64) {
        #expect(CivilTime(secondsSince1970: seconds).secondsSince1970 == seconds)
    }

    @Test func `mail writes months by their names`() {
        #expect(CivilTime(mail: "Wed, 21 Oct 2015 07:28:00 GMT")?.text == "2015-10-21T07:28:00")
        #expect(CivilTime(mail: "Wed, 21 Oct 2015 07:28:00 CET") == nil)
    }
}
