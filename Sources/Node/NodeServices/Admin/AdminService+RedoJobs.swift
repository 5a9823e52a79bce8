// Second passes of individual jobs that a user has selected.

import ClusterModel
import GRPCCore
import Wire

extension AdminService {
    /// Has named jobs recognised again, whatever their confidence. Each joins the second pass of its batch that was made in the same
    /// way.
    func redo(
        jobsOf request: Ocr_V1_RedoRequest, _ parameters: RedoParameters,
        _ response: GRPCCore.RPCWriter<Ocr_V1_RedoProgress>
    ) async throws {
        guard request.jobs.count <= Limits.lookupCount else {
            throw OperationError.badUsage("at most \(Limits.lookupCount) jobs can be specified at once")
        }
        var byBatch: [String: [Ocr_V1_JobLine]] = [:]
        for job in request.jobs {
            let line: Ocr_V1_JobLine = try await questions.doneJob(job).line
            byBatch[line.batch, default: []].append(line)
        }
        for (name, lines) in byBatch.sorted(by: { $0.key < $1.key }) {
            let first = try await own.batch(named: name)
            guard first.improves == nil else {
                throw OperationError.refused("second-pass", "the batch \(name) is a second pass itself")
            }
            try await checkModels(for: parameters, of: first)
            let language = parameters.language ?? lines[0].language
            try await admissions.require(language: language, models: parameters.profile(of: first).models)
            var own: Ocr_V1_RedoRequest = request
            own.jobs = lines.map(\.job)
            try await redo(own, in: first, response)
        }
    }
}

extension ClusterQuestions {
    /// The job with an ID, and its result. Throws unless it is done.
    func doneJob(_ job: String) async throws -> Ocr_V1_JobDetail {
        guard let key = Bits128(hex: job).map(JobKey.init),
            let detail = try await details(of: [key], withResult: true).found[key],
            detail.line.outcome == Outcome.done.name
        else { throw OperationError.notFound("there is no done job \(job)", hint: "see `node show`") }
        return detail
    }
}
