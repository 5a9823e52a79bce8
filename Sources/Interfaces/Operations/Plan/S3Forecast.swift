// The S3 requests of a healthy run with a sink in S3 Standard, and what they cost at AWS's list prices for us-east-1
// (docs/guides/cost.md#s3-requests-and-retrieval-fees). Retries, discovery and data transfer are not counted.

import ClusterModel
import Results

/// What S3 would charge for recognising the sources that it holds.
package struct S3Forecast: Hashable, Sendable {
    /// A file of the sample.
    struct File: Hashable, Sendable {
        /// 0 if unknown.
        let byteCount: Int64
        /// 0 if unknown.
        let pageCount: Int
    }

    /// The requests and fees of a run with one kind of output.
    package struct Bill: Hashable, Sendable {
        package let listCount: Int
        package let getCount: Int
        /// Includes the POST requests of multipart uploads, which have the same price.
        package let putCount: Int
        package let requestDollars: Double
        /// The fees per GiB that is read from cold storage classes.
        package let retrievalDollars: Double

        /// Requests and retrieval together.
        package var dollars: Double { requestDollars + retrievalDollars }
    }

    /// The sources in a storage class that has a retrieval fee or needs a restore.
    package struct ColdStorage: Hashable, Sendable {
        package let storageClass: StorageClass
        package let objectCount: Int
        package let byteCount: Int64
        /// Of their GET requests and retrieval, without PDFs. A restore is not included.
        package let dollars: Double
    }

    /// A run without PDFs.
    package let text: Bill
    /// A run with `--outputs pdf-layer`.
    package let pdfLayer: Bill
    /// In the order of `StorageClass.allCases`.
    package let coldStorage: [ColdStorage]
    /// Objects that are priced as Standard because their class is unknown.
    package let unknownClassCount: Int

    /// Dollars for one PUT, POST or LIST request.
    private static let writePrice: Double = 5e-6
    /// A larger PDF is uploaded in parts of this size, as `StreamingUpload` does.
    private static let uploadPartByteCount: Int64 = 16 << 20
    /// Each node writes a segment every five minutes (docs/guides/sinks.md#when-results-are-written).
    private static let segmentsPerHour: Double = 12
    /// A segment and its summary.
    private static let putsPerSegment: Double = 2
    /// The largest count that is reported.
    static let countLimit: Double = 1e15

    /// Nil if no input is in S3.
    ///
    /// - Parameters:
    ///   - sample: the sampled files that are in S3. If there are none, every file is taken to be one small page.
    ///   - machines: 1 or more.
    ///   - hours: the duration of the run, if it is known.
    init?(_ sources: S3Sources, sample: [File], machines: Int, hours: Double?) {
        guard sources.objectCount > 0 else { return nil }
        let files = sample.isEmpty ? [File(byteCount: 0, pageCount: 1)] : sample
        let textUsage = Usage(files, machines: machines, makesPDFs: false)
        let pdfUsage = Usage(files, machines: machines, makesPDFs: true)

        let jobCount = Double(sources.objectCount) * textUsage.jobs
        let periods = max(1, ((hours ?? 0) * Self.segmentsPerHour).rounded(.up))
        let timedSegments = min(jobCount, Double(machines) * periods)
        let fullSegments = (jobCount / Double(Limits.segmentRecordCount)).rounded(.up)
        let journalFiles = (Double(sources.objectCount) / Double(Limits.submissionChunkCount)).rounded(.up)
        let segmentPuts = max(timedSegments, fullSegments) * Self.putsPerSegment + journalFiles

        text = Self.bill(sources, textUsage, segmentPuts: segmentPuts)
        pdfLayer = Self.bill(sources, pdfUsage, segmentPuts: segmentPuts)
        coldStorage = StorageClass.allCases.compactMap { (storageClass: StorageClass) -> ColdStorage? in
            guard storageClass != .standard, let total = sources.totals[storageClass] else { return nil }
            let cost = textUsage.cost(ofReading: total, in: storageClass)
            return ColdStorage(
                storageClass: storageClass, objectCount: total.objectCount, byteCount: total.byteCount,
                dollars: cost.requests + cost.retrieval)
        }
        unknownClassCount = sources.unknownClassCount
    }

    private static func bill(_ sources: S3Sources, _ usage: Usage, segmentPuts: Double) -> Bill {
        let fileCount = Double(sources.objectCount)
        let puts = fileCount * usage.sinkPuts + segmentPuts
        let sinkGets = fileCount * usage.sinkGets
        var requestDollars = (Double(sources.listCount) + puts) * writePrice
        requestDollars += sinkGets * prices(of: .standard).perGet
        var retrievalDollars = 0.0
        for storageClass in StorageClass.allCases {
            guard let total = sources.totals[storageClass] else { continue }
            let cost = usage.cost(ofReading: total, in: storageClass)
            requestDollars += cost.requests
            retrievalDollars += cost.retrieval
        }
        return Bill(
            listCount: sources.listCount, getCount: whole(fileCount * usage.downloads + sinkGets),
            putCount: whole(puts), requestDollars: requestDollars, retrievalDollars: retrievalDollars)
    }

    /// In dollars. The restored copy of an archived object is read at the prices of Standard.
    private static func prices(of storageClass: StorageClass) -> (perGet: Double, perGiB: Double) {
        switch storageClass {
        case .standard, .glacierFlexibleRetrieval, .deepArchive: return (perGet: 0.4e-6, perGiB: 0)
        case .standardInfrequentAccess, .oneZoneInfrequentAccess: return (perGet: 1e-6, perGiB: 0.01)
        case .glacierInstantRetrieval: return (perGet: 10e-6, perGiB: 0.03)
        }
    }

    private static func whole(_ count: Double) -> Int { Int(min(count.rounded(), countLimit)) }

    /// What the average file takes.
    private struct Usage {
        let jobs: Double
        let downloads: Double
        /// Differs from `downloads` because large files are the ones that are split.
        let downloadsPerByte: Double
        let sinkGets: Double
        let sinkPuts: Double

        /// - Parameter files: at least one.
        init(_ files: [File], machines: Int, makesPDFs: Bool) {
            var jobCount = 0
            var downloadCount = 0
            var layerCount = 0
            var uploadCount = 0.0
            var storedBytes = 0.0
            var downloadedBytes = 0.0
            for file in files {
                let partCount = 1 + PageSplit.furtherParts(pageCount: file.pageCount).count
                var fileDownloads = min(partCount, machines)
                if makesPDFs {
                    uploadCount += Self.requests(toUpload: file.byteCount)
                    // Only a small file that is one job is still in memory when its PDF is made.
                    if partCount > 1 || file.byteCount > Limits.keptOriginalByteCount / 4 { fileDownloads += 1 }
                    if partCount > 1 { layerCount += partCount }
                }
                jobCount += partCount
                downloadCount += fileDownloads
                storedBytes += Double(file.byteCount)
                downloadedBytes += Double(file.byteCount) * Double(fileDownloads)
            }
            let fileCount = Double(files.count)
            let meanDownloads = Double(downloadCount) / fileCount
            jobs = Double(jobCount) / fileCount
            downloads = meanDownloads
            downloadsPerByte = storedBytes > 0 ? downloadedBytes / storedBytes : meanDownloads
            sinkGets = Double(layerCount) / fileCount
            sinkPuts = (uploadCount + Double(layerCount)) / fileCount
        }

        /// In dollars.
        func cost(ofReading total: S3Sources.Total, in storageClass: StorageClass) -> (
            requests: Double, retrieval: Double
        ) {
            let prices = S3Forecast.prices(of: storageClass)
            let gets = Double(total.objectCount) * downloads
            let gibibytes = Double(total.byteCount) * downloadsPerByte / 1_073_741_824
            return (requests: gets * prices.perGet, retrieval: gibibytes * prices.perGiB)
        }

        /// A PDF is about as large as its source. A multipart upload also has a request at each end.
        private static func requests(toUpload byteCount: Int64) -> Double {
            guard byteCount >= S3Forecast.uploadPartByteCount else { return 1 }
            return (Double(byteCount) / Double(S3Forecast.uploadPartByteCount)).rounded(.up) + 2
        }
    }

    // MARK: JSON

    /// The value of `s3` in `plan --json`.
    var json: JSONValue {
        .object([
            ("text", Self.object(for: text)), ("pdf_layer", Self.object(for: pdfLayer)),
            ("cold_storage", .array(coldStorage.map { Self.object(for: $0) })),
            ("unknown_class_objects", JSONValue(unknownClassCount)),
        ])
    }

    private static func object(for bill: Bill) -> JSONValue {
        .object([
            ("list_requests", JSONValue(bill.listCount)), ("get_requests", JSONValue(bill.getCount)),
            ("put_requests", JSONValue(bill.putCount)), ("request_dollars", .double(bill.requestDollars)),
            ("retrieval_dollars", .double(bill.retrievalDollars)), ("dollars", .double(bill.dollars)),
        ])
    }

    private static func object(for cold: ColdStorage) -> JSONValue {
        .object([
            ("storage_class", .text(cold.storageClass.rawValue)), ("objects", JSONValue(cold.objectCount)),
            ("bytes", .integer(cold.byteCount)), ("needs_restore", .bool(cold.storageClass.isArchived)),
            ("dollars", .double(cold.dollars)),
        ])
    }
}
