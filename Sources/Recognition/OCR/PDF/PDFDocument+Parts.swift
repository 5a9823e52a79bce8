// What a PDF holds besides its pages. None of it is read, so all of it is named.

import CPoppler
import ClusterModel

extension PDFDocument {
    private static let namesByteLimit: Int = 300

    /// - Throws: `unsupportedFormat` for a portfolio or a dynamic form, whose own pages are only a cover.
    func requirePages() throws(Failure) {
        guard let contents else { return }
        if pdf_contents_is_portfolio(contents), let attachments {
            throw Failure(
                .unsupportedFormat,
                "a PDF portfolio; extract its embedded files (pdfdetach -saveall) and submit them: \(attachments.names)"
            )
        }
        guard pdf_contents_xfa(contents) != PDF_XFA_DYNAMIC else {
            throw Failure(
                .unsupportedFormat,
                "a dynamic XFA form, whose pages are a placeholder; print it to PDF with Adobe Reader")
        }
    }

    /// Remarks for the first page.
    var unreadParts: [String] {
        var remarks: [String] = []
        if let attachments {
            remarks.append("attachments that were not read (\(attachments.count); see pdfdetach): \(attachments.names)")
        }
        if let contents, pdf_contents_xfa(contents) == PDF_XFA_STATIC {
            remarks.append("the data of its XFA form was read only as far as the pages show it")
        }
        return remarks
    }

    var attachments: (count: Int, names: String)? {
        guard let contents else { return nil }
        var names = [CChar](repeating: 0, count: Self.namesByteLimit)
        let count = Int(pdf_contents_attachments(contents, &names, names.count))
        return count > 0 ? (count, ImageDecoder.text(names)) : nil
    }
}
