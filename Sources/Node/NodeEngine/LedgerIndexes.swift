// The indexes that are filled from the ledger beside the work: full text, and how sure the engine was.

import ClusterModel
import Ledger
import Logging
import NodeSupport
import ResultDatabases
import ServiceLifecycle
import Wire

/// Both indexes of one ledger, and the threads that keep them up to date.
package struct LedgerIndexes: Sendable {
    package let search: SearchIndex
    package let confidence: ConfidenceIndex

    package init(_ reader: LedgerReader, _ facts: NodeFacts) throws(LedgerError) {
        search = try SearchIndex(reader: reader, node: facts.id) { body in
            (try? ResultCodec.decode(body, withOutputs: false)).flatMap { result in
                // A stub's text is in a sink: it is unknown here, which is not the same as empty.
                result.isWhole ? IndexedText(result) : nil
            }
        }
        confidence = try ConfidenceIndex(reader: reader, facts: facts)
    }

    /// - Parameters:
    ///   - indexesResults: whether the text is indexed before anybody searches.
    ///   - mayWork: false while the node has better things to do with its disk.
    package func services(
        indexesResults: Bool, mayWork: @escaping @Sendable () -> Bool, _ logger: Logger
    ) -> [any Service] {
        let rater = SearchIndexer(
            name: "confidence", update: { limit throws(LedgerError) in try confidence.update(limit: limit) },
            mayWork: mayWork, warn: { logger.warning("\($0)") })
        let indexer = SearchIndexer(
            update: { limit throws(LedgerError) in try search.update(limit: limit) },
            mayWork: mayWork, warn: { logger.warning("\($0)") })
        return indexesResults ? [rater, indexer] : [rater]
    }
}

extension ConfidenceIndex {
    /// Follows the results of a ledger as this program writes them.
    convenience init(reader: LedgerReader, facts: NodeFacts) throws(LedgerError) {
        try self.init(reader: reader, node: facts.id, layout: facts.layout) { body in
            guard let result = try? ResultCodec.decode(body, withOutputs: false) else { return nil }
            var rating = PageRating(
                pageCount: result.pages.count - result.unreadPageCount,
                lowConfidenceCount: result.pageIndices(below: .review).count,
                lowest: result.pages.compactMap(\.reviewConfidence).min(),
                accuracies: result.pages.compactMap(\.accuracy))
            rating.otherLanguageCount = result.pages.count { $0.estimate?.cause == .language }
            return rating
        }
    }
}
