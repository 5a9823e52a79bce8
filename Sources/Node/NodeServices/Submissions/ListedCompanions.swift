// The existing OCR of the images under a prefix, which a listing may pass long before them or reach long after.

import ClusterModel
import ObjectStorage
import PageFormats
import Submission

/// Pairs the images of one listing, page by page.
struct ListedCompanions {
    /// Of the listing of the folders around one folder of images.
    private static let pageLimit: Int = 200
    private static let slash: UInt8 = UInt8(ascii: "/")

    private let lister: any PrefixLister
    private var finder = CompanionFinder()
    /// Whether the listing has passed objects that `finder` does not know.
    private let isResumed: Bool
    private var surveyed: [UInt8]?

    init(lister: any PrefixLister, isResumed: Bool) { (self.lister, self.isResumed) = (lister, isResumed) }

    /// The items of the next page with their existing OCR.
    mutating func pair(_ items: [FeedItem], on page: ListedPage) async throws(StoreError) -> [FeedItem] {
        add(page)
        let root: Int = lister.prefix.with(key: []).source.bytes.count
        let keys: [[UInt8]] = items.compactMap(\.source).map { Array($0.bytes.dropFirst(root)) }
        if isResumed, surveyed == nil, let first = keys.first { try await survey(around: first, after: nil) }
        if page.continuationToken != nil, let last = keys.last, let end = page.objects.last?.key {
            try await survey(around: last, after: end)
        }
        return items.map { $0.paired(by: &finder) }
    }

    private mutating func add(_ page: ListedPage) {
        for object in page.objects { finder.add(lister.prefix.with(key: object.key).source, object.fingerprint) }
    }

    /// Lists the rest of the book that an image is in, and leaps over its folders unless they are named like OCR.
    private mutating func survey(around image: [UInt8], after start: [UInt8]?) async throws(StoreError) {
        let folders: [ArraySlice<UInt8>] = image.split(separator: Self.slash).dropLast()
        let named: ArraySlice<UInt8>? = folders.suffix(3).first { CompanionNames.isNamedLikeImages(Array($0)) }
        let parent: [UInt8]? = named.map { Array(image[..<$0.startIndex]) }
        let isBeside: Bool = parent?.starts(with: lister.prefix.key) != true
        let book: [UInt8] = isBeside ? Array(image[..<(folders.last?.endIndex ?? 0)]) : parent ?? []
        // A prefix without any OCR is not worth listing twice.
        guard isBeside ? start != nil && !finder.isEmpty : book != surveyed else { return }
        surveyed = isBeside ? surveyed : book
        var after: [UInt8] = start ?? book
        for _ in 0..<(isBeside ? 1 : Self.pageLimit) where after.starts(with: book) {
            let page: ListedPage = try await lister.page(token: nil, startAfter: after)
            add(page)
            guard page.continuationToken != nil, let last = page.objects.last?.key else { return }
            let folder: ArraySlice<UInt8> = last.dropFirst(book.count).prefix { $0 != Self.slash }
            let isSkipped: Bool = folder.endIndex < last.endIndex && CompanionNames.rank(of: folder) == nil
            after = isSkipped ? last[..<folder.endIndex] + [Self.slash + 1] : last
        }
    }
}
