// The indexes that are filled from the ledger beside the work: full text, and how sure the engine was.

internal import ClusterModel
internal import Ledger
internal import Logging
internal import Wire

/// Both indexes of one ledger, and the threads that keep them up to date.
struct LedgerIndexes: Sendable {
    let search: SearchIndex
    let confidence: ConfidenceIndex

    init(_ reader: LedgerReader, _ facts: NodeFacts) throws(LedgerError) {
        search = try SearchIndex(reader: reader, node: facts.id) { body in
            (try? ResultCodec.decode(body, withOutputs: false)).flatMap { result in
                // The text of a remainder is in a sink: it is not known, which is not the same as empty.
                guard result.isWhole else { return nil }
                return IndexedText(pages: result.pages.map(\.text), filePageCount: result.filePageCount)
            }
        }
        confidence = try ConfidenceIndex(reader: reader, facts: facts)
    }

    /// - Parameters:
    ///   - indexesResults: whether the text is indexed before anybody searches.
    ///   - mayWork: false while the node has better things to do with its disk.
    func background(
        indexesResults: Bool, mayWork: @escaping @Sendable () -> Bool, _ logger: Logger
    ) -> [BackgroundWork] {
        let (search, confidence) = (search, confidence)
        let rater = SearchIndexer(
            of: "confidence", update: { limit throws(LedgerError) in try confidence.update(limit: limit) },
            mayWork: mayWork, warn: { logger.warning("\($0)") })
        let indexer = SearchIndexer(
            update: { limit throws(LedgerError) in try search.update(limit: limit) },
            // An index that an earlier program made is made anew also where results wait for a search otherwise.
            mayWork: { mayWork() && (indexesResults || search.isBeingRenewed) }, warn: { logger.warning("\($0)") })
        return [
            BackgroundWork(start: { rater.start() }, stop: { await rater.stop() }),
            BackgroundWork(
                start: { if indexesResults || search.isBeingRenewed { indexer.start() } },
                stop: { await indexer.stop() }),
        ]
    }
}
