// The pages of a job's existing OCR, and whether they fit those of its image (docs/guides/existing-ocr.md).

import ClusterModel
import PageFormats
import PageModel

/// What a worker makes of `ExistingOCR`.
struct ExistingPages {
    /// By how much the proportions of a page and of its image may differ.
    private static let shapeTolerance: Double = 0.03

    let name: String
    private let imageName: String
    private var readings: [PageMarkup.Reading] = []
    /// Why it has no pages.
    private(set) var problem: String?
    /// The number of its first page in the job's file.
    private var firstPage: Int = 1

    /// That of the member of an archive which has a page; nil if it has none.
    init?(ofPage number: Int, in archive: ArchivePages, previous: ExistingPages?) throws(Failure) {
        let (entry, own): (ArchiveIndex.Entry, Int) = archive.index.entry(ofPage: number)
        if let previous, previous.firstPage == number - own + 1 {
            self = previous
            return
        }
        guard let file = try archive.existingOCR(of: entry), let pages = ExistingPages(file, pageCount: entry.pageCount)
        else { return nil }
        self = pages
        firstPage = number - own + 1
    }

    /// Nil for a file that is about something else.
    init?(_ file: ExistingOCR, pageCount: Int) {
        guard !PageMarkup.isUnrelated(file.bytes) else { return nil }
        (name, imageName, problem) = (file.name, file.imageName, file.problem)
        guard problem == nil else { return }
        guard let markup = PageMarkup(of: file.bytes) else {
            problem = "it is not ALTO, PAGE XML or hOCR"
            return
        }
        do throws(XMLReader.Malformed) { readings = try markup.readings(of: file.bytes) } catch {
            problem = "it is not valid \(markup.rawValue): \(error.text)"
            return
        }
        if readings.count != pageCount {
            (problem, readings) = ("it has \(readings.count) pages, and the image has \(pageCount)", [])
        }
    }

    /// A page, counted from 1, in the units of its file.
    subscript(number: Int) -> Page? { readings.isEmpty ? nil : readings[number - firstPage].page }

    /// Whether it names an image with another number of the same series. Other names are those before a renaming.
    func namesOtherImage(atPage number: Int) -> Bool {
        func stem(_ path: String) -> Substring { path.split { "/\\".contains($0) }.last?.prefix { $0 != "." } ?? "" }
        guard let stated = readings[number - firstPage].image.map(stem), case let own = stem(imageName) else {
            return false
        }
        return stated.filter { !$0.isNumber } == own.filter { !$0.isNumber } && stated.count == own.count
            && stated != own
    }

    /// A page in the pixels of its image as that is shown; nil if it has another shape.
    func fitted(page number: Int, to sheet: Sheet) -> Page? {
        guard var page = self[number] else { return nil }
        let (width, height) = (Double(sheet.page.width), Double(sheet.page.height))
        let (shown, file): (PagePlacement, PagePlacement) = (sheet.upright, sheet.geometry.file)
        var map: PageMap = .identity
        func fits(_ picture: PagePlacement) -> Bool {
            let scale = (x: Double(picture.width) / Double(page.width), y: Double(picture.height) / Double(page.height))
            map = PageMap.scale(scale.x, scale.y).then(picture.left.inverse)
            return abs(scale.x / scale.y - 1) <= Self.shapeTolerance
        }
        if page.width > 0, page.height > 0 {
            // Some programs disregard the orientation of a photograph.
            guard fits(shown) || fits(file) else { return nil }
        } else if page.resolution > 0 {
            let scale = Double(sheet.page.resolution) / Double(page.resolution)
            map = .scale(scale, scale)
        } else if case let tops = page.lines.map(\.box.top),
            2 * zip(tops, tops.dropFirst()).count(where: >) > tops.count
        {
            // OCRopus counts from the bottom.
            map = PageMap(a: 1, b: 0, c: 0, d: -1, x: 0, y: height)
        }
        if map != .identity { page.move { map.point($0) } }
        let (whole, scale) = (
            PageBox(left: 0, top: 0, right: width, bottom: height), abs(map.a * map.d - map.b * map.c).squareRoot()
        )
        let turns: Int = SIMD2(map.a, map.b).quarterTurns
        var balance: Int = 0
        page.changeLines { line in
            balance += whole.contains(middleOf: line.box) && line.box.area > 0 ? 1 : -4
            (line.height, line.ascent, line.descent) = (scale * line.height, scale * line.ascent, scale * line.descent)
            line.quarterTurns = (line.quarterTurns + turns) % 4
            if map.d < 0, turns == 0 { line = Line(words: line.words, level: line.box) }
        }
        (page.number, page.width, page.height) = (number, sheet.page.width, sheet.page.height)
        page.resolution = sheet.page.resolution
        return balance >= 0 ? page : nil
    }
}

/// The size and the orientation of a page's image.
struct Sheet {
    /// Without words, as it is shown.
    var page: Page
    var geometry: PageGeometry
    var upright: PagePlacement

    init(_ decoded: borrowing DecodedPage, _ profile: Profile) {
        page = Page(
            number: 0, width: decoded.width, height: decoded.height, resolution: profile.dpi ?? decoded.resolution)
        (geometry, upright) = (decoded.geometry(profile.coordinates), decoded.geometry(.upright).output)
    }

    /// From the header alone; nil for a page that has to be decoded to tell.
    init?(page given: Int, of whole: ImageDecoder, _ profile: Profile) throws(Failure) {
        let (file, number): (ImageDecoder, Int) = try whole.source(ofPage: given)
        try file.check(page: number)
        let (view, directory): (ByteView, TIFFDirectory?) = (
            ByteView(file.bytes).part(0, 4_096), file.directory(ofPage: number)
        )
        guard let width = file.header?.width ?? directory?.width, let height = file.header?.height ?? directory?.height,
            file.header?.orientation ?? directory?.orientation == .upright
        else { return nil }
        var stated: Double = (directory?.resolution ?? 0) * (directory?.isMetric == true ? 2.54 : 1)
        if file.format == .jpeg, view.starts(with: "JFIF", at: 6), let unit = view.byte(13), (1...2).contains(unit) {
            stated = Double(view.uint16(14, bigEndian: true) ?? 0) * (unit == 2 ? 2.54 : 1)
        } else if file.format == .png, let start = view.offset(of: "pHYs", within: 256), view.byte(start + 12) == 1 {
            stated = Double(view.uint32(start + 4, bigEndian: true) ?? 0) * 0.0254
        } else if file.format == .jpeg2000 {
            stated = ImageDecoder.resolution(view)?.across ?? 0
        }
        let resolution = Int(min(stated, 1e6).rounded())
        page = Page(
            number: 0, width: width, height: height,
            resolution: profile.dpi ?? (ImageDecoder.credibleResolutions.contains(resolution) ? resolution : 0))
        geometry = PageGeometry(width: width, height: height)
        upright = geometry.output
    }
}
