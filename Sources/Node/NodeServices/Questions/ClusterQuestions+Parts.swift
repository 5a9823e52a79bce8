// Compares the parts of split files with each other. No node can do that alone, because they are in different shards.

import AdminCodec
import ClusterModel
import Reports
import Results
import Wire

extension ClusterQuestions {
    /// Gives the done jobs of a batch that count for less than their records say, because they were read from other bytes
    /// than the first part of their file. Reads all results of a batch that has split files.
    func mismatchedParts(of batch: Batch, _ survey: ClusterSurvey, _ take: (Ocr_V1_JobLine) async throws -> Void)
        async throws
    {
        guard batch.improves == nil, BatchStatus(Self.status(of: batch.id, survey)).mayHaveSplitFiles else { return }
        var request = Ocr_V1_PeerExportRequest(batch.id)
        (request.outcomes, request.splitParts) = ([Outcome.done.name], true)
        var filter = StalePageFilter()
        try await merged(request, chosenNodes(survey)) { row in
            let record = try ExportRecord(row)
            let checked: FilePart = filter.pass(record).part
            guard checked.outcome != .pending, checked.verdict > record.part.verdict else { return }
            var line = Ocr_V1_JobLine()
            (line.job, line.source, line.batch, line.outcome) = (row.job, row.source, row.batch, row.outcome)
            (line.firstPage, line.lastPage, line.language) = (row.firstPage, row.lastPage, row.language)
            (line.attempts, line.epoch) = (row.attempts, row.epoch)
            line.note(checked)
            try await take(line)
        }
    }
}
