// Second passes of individual jobs that a user has selected.

import ClusterModel
import GRPCCore
import Ledger
import NodeEngine
import Wire

extension AdminService {
    /// Has named jobs recognised again, whatever their confidence. Each joins the second pass of its batch that was made in the same
    /// way.
    package func redo(
        _ jobs: [String], _ parameters: RedoParameters, _ isDryRun: Bool,
        _ response: GRPCCore.RPCWriter<Ocr_V1_RedoProgress>
    ) async throws {
        guard jobs.count <= Limits.lookupCount else {
            throw OperationError.badUsage("at most \(Limits.lookupCount) jobs can be specified at once")
        }
        var byBatch: [String: [Ocr_V1_JobDetail]] = [:]
        for job in jobs {
            guard let bits = Bits128(hex: job),
                let detail = try await questions.details(of: [JobKey(bits)], withResult: true).found[JobKey(bits)],
                detail.line.outcome == Outcome.done.name
            else { throw OperationError.notFound("there is no done job \(job)", hint: "see `node show`") }
            byBatch[detail.line.batch, default: []].append(detail)
        }
        for (name, details) in byBatch.sorted(by: { $0.key < $1.key }) {
            let first = try await own.batch(named: name)
            guard first.improves == nil else {
                throw OperationError.refused("second-pass", "the batch \(name) is a second pass itself")
            }
            try await checkModels(for: parameters, of: first)
            let language = parameters.language ?? details[0].line.language
            if let complaint = try await admissions.complaint(
                about: language, models: parameters.profile(of: first).models)
            {
                throw OperationError.refused("language-not-installed", complaint.message, hint: complaint.hint)
            }
            var pass = try await SecondPass(of: first, parameters, isDryRun: isDryRun, self)
            for detail in details {
                let result = try? ResultCodec.decode(Array(detail.result), withOutputs: false)
                _ = try await pass.take(
                    JobSpecification(detail, batch: first.id), filePageCount: result?.filePageCount)
            }
            try await pass.finish()
            try await response.write(pass.progress)
        }
    }
}
