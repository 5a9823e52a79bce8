// The S3 table of `node plan`, and its warnings about storage classes.

import ClusterModel
import Operations
import Results
import Terminal

extension S3Forecast {
    /// The table and its notes.
    ///
    /// - Parameter recognitionDollars: the cost of the machines, if it is known.
    func lines(recognitionDollars: Double?) -> [String] {
        var table = TextTable([
            .text("OUTPUT"), .number("S3 LIST"), .number("GET"), .number("PUT"), .number("REQUESTS $"),
            .number("RETRIEVAL $"),
        ])
        table.add(Self.row("text", text))
        table.add(Self.row("pdf-layer", pdfLayer))
        var notes = ["S3 costs are additional, and approximate: AWS list prices for us-east-1, with a sink in S3"]
        if unknownClassCount > 0 {
            let count = HumanText.count(UInt64(unknownClassCount))
            notes.append("objects of unknown storage class: \(count); they may have retrieval fees")
        }
        notes += coldStorage.map { Self.warning(about: $0) }
        if let recognitionDollars, text.retrievalDollars > 0, text.dollars > recognitionDollars {
            notes.append("warning: S3 costs more than the recognition")
        }
        return table.lines + notes
    }

    private static func row(_ output: String, _ bill: Bill) -> [String] {
        [
            output, HumanText.count(UInt64(bill.listCount)), HumanText.count(UInt64(bill.getCount)),
            HumanText.count(UInt64(bill.putCount)), HumanText.amount(bill.requestDollars),
            HumanText.amount(bill.retrievalDollars),
        ]
    }

    private static func warning(about cold: ColdStorage) -> String {
        let count = HumanText.count(UInt64(cold.objectCount))
        let size = HumanText.bytes(UInt64(max(0, cold.byteCount)))
        let consequence =
            cold.storageClass.isArchived
            ? "they cannot be read without a restore, which is billed separately"
            : "with retrieval fees, reading them costs about \(HumanText.amount(cold.dollars)) dollars"
        return "warning: objects in \(name(of: cold.storageClass)): \(count) (\(size)); \(consequence)"
    }

    private static func name(of storageClass: StorageClass) -> String {
        switch storageClass {
        case .standard: "Standard"
        case .standardInfrequentAccess: "Standard-IA"
        case .oneZoneInfrequentAccess: "One Zone-IA"
        case .glacierInstantRetrieval: "Glacier Instant Retrieval"
        case .glacierFlexibleRetrieval: "Glacier Flexible Retrieval"
        case .deepArchive: "Glacier Deep Archive"
        }
    }
}
