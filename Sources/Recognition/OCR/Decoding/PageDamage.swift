// What a decoder cannot read of a page, and what follows from it: what is left of the page is read, and its result says what
// is lost. A page of which next to nothing is left fails.

import CImages
import ClusterModel

/// Rows of a page that are lost, and the decoder's own words.
struct PageDamage {
    /// What a page has lost, in words and as a share of its rows.
    typealias Loss = (remark: String, share: Float)

    /// The share of a page that may be lost.
    static let toleratedShare: Double = 0.95

    private(set) var lostRows: [UInt8]
    var words = ""
    /// Damage that the decoder reported but could not attribute to particular rows.
    private var suspicion = OCR_DOUBT_NONE

    /// - Parameter height: rows of the page as it is stored; checked against the limits.
    init(height: Int) { lostRows = [UInt8](repeating: 0, count: height) }

    var lostCount: Int { lostRows.count { $0 != 0 } }

    /// Whether no rows are lost and no other damage is suspected.
    var isEmpty: Bool { lostCount == 0 && suspicion == OCR_DOUBT_NONE }

    /// Lets a decoder note what it cannot read, or whiten it.
    mutating func examine<Answer>(_ body: (UnsafeMutablePointer<ocr_damage>) -> Answer) -> Answer {
        let count = Int32(lostRows.count)
        let (answer, suspected, said) = lostRows.withUnsafeMutableBufferPointer { rows in
            var damage = ocr_damage()
            damage.lost_rows = rows.baseAddress
            damage.row_count = count
            let answer = body(&damage)
            return (
                answer, damage.doubt,
                withUnsafeBytes(of: &damage.words) { String(decoding: $0.prefix { $0 != 0 }, as: UTF8.self) }
            )
        }
        if !said.isEmpty { words = said }
        if suspected != OCR_DOUBT_NONE { suspicion = suspected }
        return answer
    }

    mutating func lose(_ rows: Range<Int>) {
        for row in rows.clamped(to: lostRows.indices) { lostRows[row] = 1 }
    }

    /// Nil where nothing is lost.
    ///
    /// - Throws: `undecodable` where too much is.
    func loss(_ format: ImageFormat) throws(Failure) -> Loss? {
        let count = lostCount
        guard !isEmpty else { return nil }
        let said = words.isEmpty ? "the image is damaged" : words
        guard Double(count) <= Self.toleratedShare * Double(lostRows.count) else {
            throw Failure(
                .undecodable, "\(format.rawValue): \(said); \(count) of the \(lostRows.count) rows of pixels are lost")
        }
        let loss =
            if suspicion == OCR_DOUBT_PLACE {
                "damaged at an unknown place, so text may be missing"
            } else if count == 0 {
                "fine detail or colour is missing"
            } else {
                "\(count) of \(lostRows.count) rows of pixels are damaged"
            }
        return ("\(loss): \(format.rawValue): \(said)", Float(count) / Float(max(lostRows.count, 1)))
    }
}
