// The sort order of exports. Each node streams the jobs of its shards in this order, and the exporter merges the
// streams. The order must therefore be total, and independent of anything that differs between nodes, such as arrival
// order.

/// Where a job stands in an export of its batch: by source, then pages (a whole file before parts of it), then key.
package struct ExportPosition: Hashable, Comparable, Sendable {
    package let source: SourceReference
    package let pages: PageRange
    package let key: JobKey

    package init(_ record: Record) {
        source = record.specification.source
        pages = record.specification.pages
        key = record.key
    }

    package init(source: SourceReference, pages: PageRange, key: JobKey) {
        self.source = source
        self.pages = pages
        self.key = key
    }

    package static func < (left: ExportPosition, right: ExportPosition) -> Bool {
        (left.source, left.pages, left.key) < (right.source, right.pages, right.key)
    }
}
