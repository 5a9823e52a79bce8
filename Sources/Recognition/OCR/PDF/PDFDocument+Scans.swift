// The images inside a PDF. An image is decoded directly if it is the whole page, and checked for damage if poppler
// reports an error.

import CPoppler
import CTesseract
import ClusterModel
import PageModel

extension PDFDocument {
    /// Longer sheets are rather scans whose resolution nobody wrote down: 72 dpi is what programs put there.
    private static let longestSheetInches = 25.0
    /// The maximum number of images on a page that are checked for damage.
    private static let examinedImageCount = 40

    /// Gives a frame of microfilm the resolution of a sheet. At its own, Tesseract would take the letters for noise.
    static func enlargeFilm(_ page: inout DecodedPage, inches: Double) {
        guard inches < 3, page.resolution > 600 else { return }
        page.setResolution(across: Double(standardResolution), down: Double(standardResolution))
    }

    /// The scan that a page consists of, as the decoder of its format reads it; nil where only poppler can.
    ///
    /// - Throws: `undecodable` if too much of it is lost, `outOfMemory`.
    func scan(ofPage number: Int, _ pageInfo: pdf_look) throws(Failure) -> DecodedPage? {
        guard let picture = picture(0, ofPage: number) else { return nil }
        do throws(Failure) {
            var page = try decode(picture)
            let inches = max(Double(page.width) / pageInfo.row_dpi, Double(page.height) / pageInfo.column_dpi)
            // Also false where nothing is known.
            if inches <= Self.longestSheetInches {
                page.setResolution(across: pageInfo.row_dpi, down: pageInfo.column_dpi)
                try page.makeSquare(limits: limits)
                Self.enlargeFilm(&page, inches: inches)
            } else {
                page.setResolution(across: 0, down: 0)
            }
            let area = PageBox(
                left: pageInfo.image_left, top: pageInfo.image_top, right: pageInfo.image_right,
                bottom: pageInfo.image_bottom)
            try page.setPlacement(in: area, quarterTurns: Int(pageInfo.quarter_turns))
            if (1..<Int(Self.coarseResolution)).contains(page.resolution) { try page.enlarge(limits: limits) }
            return page
        } catch {
            // poppler scales down what is too large.
            if error.code == .tooManyPixels { return nil }
            throw Failure(error.code, "PDF: \(error.detail)")
        }
    }

    /// What is damaged or missing on a page that poppler has drawn; nil if nothing is. An image that would fail by itself counts as
    /// lost.
    ///
    /// - Throws: `undecodable` if that is more than the tolerated part of the page; `unsupportedFormat` if text cannot be
    ///   drawn on this machine.
    func damage(ofPage number: Int, _ pageInfo: pdf_look, complaint: String?) throws(Failure) -> String? {
        var remarks: [String] = []
        var lostShare = pageInfo.missing_share
        if pageInfo.missing_count > 0 {
            let said = complaint.map { " (\($0))" } ?? ""
            remarks.append(
                (pageInfo.missing_count == 1 ? "an image is" : "\(pageInfo.missing_count) images are")
                    + " missing in the file\(said)")
        }
        if let complaint, !textKinds(ofPage: number).isDisjoint(with: .painted) {
            guard !complaint.contains("Missing language pack") else {
                throw Failure(
                    .unsupportedFormat,
                    "PDF: a font needs Poppler's character maps (\(complaint)); install poppler-data")
            }
            if complaint.contains("Couldn't find a font") {
                remarks.append("text cannot be drawn (\(complaint)); install fonts-urw-base35")
            }
        }
        for index in 0..<min(Int(pageInfo.image_count), Self.examinedImageCount) {
            var share = 0.0
            var isSuspect = false
            var isJPEG = false
            // Most complaints are about fonts and the like; drawing a damaged image brings one, too, or none.
            guard pdf_contents_image(contents, Int32(number - 1), Int32(index), &share, &isSuspect, &isJPEG),
                complaint != nil || isSuspect || isJPEG, let picture = picture(index, ofPage: number),
                // poppler does not pass on libjpeg's warnings.
                complaint != nil || isSuspect || ImageDecoder.isDamaged(jpeg: picture.bytes, limits: limits)
            else { continue }
            do throws(Failure) {
                if let damage = try decode(picture).damage {
                    remarks.append("an image is damaged: \(damage)")
                }
            } catch {
                guard error.code == .undecodable else { continue }
                remarks.append("an image is damaged: \(error.detail)")
                lostShare += share
            }
        }
        guard let first = remarks.first else { return nil }
        let text = remarks.count == 1 ? first : "\(first); and \(remarks.count - 1) more"
        guard lostShare <= PageDamage.toleratedShare else { throw Failure(.undecodable, "PDF: \(text)") }
        return text
    }

    /// An image as a file of its own, and what of it cannot be unpacked.
    private func picture(_ index: Int, ofPage number: Int) -> (bytes: UnsafeRawBufferPointer, words: String)? {
        guard let contents else { return nil }
        var count = 0
        var words = [CChar](repeating: 0, count: 200)
        guard
            let start = pdf_contents_picture(
                contents, Int32(number - 1), Int32(index), limits.maximumPixels, &count, &words, words.count)
        else { return nil }
        return (UnsafeRawBufferPointer(start: start, count: count), ImageDecoder.text(words))
    }

    private func decode(_ picture: (bytes: UnsafeRawBufferPointer, words: String)) throws(Failure) -> DecodedPage {
        do throws(Failure) {
            var page = try ImageDecoder(picture.bytes, pages: .all, limits: limits, isAsStored: true).decode(page: 1)
            if page.damage == nil, !picture.words.isEmpty { page.damage = "pixels may be wrong: \(picture.words)" }
            return page
        } catch {
            let words = picture.words.isEmpty ? "" : "\(picture.words); "
            throw Failure(error.code, "\(words)\(error.detail)")
        }
    }
}
