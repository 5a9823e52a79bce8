// Estimating time, cost and confidence from a sample that this machine recognises.

import ClusterConfiguration
import ClusterModel
import NodeEngine
import NodeServices
import NodeSupport
import OCR
import Readers
import Submission
import SystemSupport

/// Sources to estimate for, and the fleet that would recognise them.
package struct PlanRequest: Sendable {
    package let list: SourceList
    package let recognition: RecognitionRequest
    /// Images to recognise.
    package var sampleCount: Int = 200
    /// Worker processes per machine; nil for one per core.
    package var workers: Int?
    package var machines: Int = 1
    /// Dollars per machine; nil for the configured cost.
    package var costPerHour: Double?

    package init(_ list: SourceList, _ recognition: RecognitionRequest) {
        self.list = list
        self.recognition = recognition
    }
}

extension OperationContext {
    /// Lists all sources and recognises a sample. Needs no node.
    package func plan(_ request: PlanRequest) async throws -> PlanReport {
        let settings = try configuration()
        let feed = try feed(request.list)
        defer { report(.phaseEnded) }
        return try await BlockingQueue("plan").run {
            try PlanOperation(request: request, context: self).plan(feed, settings)
        }
    }
}

private struct PlanOperation {
    let request: PlanRequest
    let context: OperationContext

    /// Each set of models, where it is installed, or why there is nothing to compare.
    private func modelSets(_ settings: NodeConfiguration) throws -> [PlanReport.Models] {
        let fast = try NodeSettings.tessdata(settings)
        let wanted = settings.ocr.bestTessdata
        let best = NodeSettings.optionalModels(settings, tessdata: fast).bestTessdata
        let nothing =
            wanted.isEmpty ? "no tessdata_best models are installed ([ocr] tessdata_best)" : "no models in \(wanted)"
        return [
            PlanReport.Models(name: "fast", directory: fast, complaint: nil),
            PlanReport.Models(name: "best", directory: best, complaint: best == nil ? nothing : nil),
        ]
    }

    /// The second reader that was asked for. Throws `OperationError` where this machine has none of that name.
    private func definition(_ settings: NodeConfiguration, slots: Int) throws -> ReaderDefinition? {
        guard let reader = request.recognition.options["reader"], !reader.isEmpty else { return nil }
        let definitions = ReaderSettings.definitions(
            settings, dataDirectory: try context.absoluteDataDirectory(), slots: slots,
            share: MachineShare.current())
        guard let found = definitions.first(where: { $0.name == reader }) else {
            throw OperationError(
                "this machine has no reader '\(reader)'", hint: "`node readers` lists the available readers",
                kind: .refused)
        }
        return found
    }

    /// Blocks.
    func plan(_ feed: SourceFeed, _ settings: NodeConfiguration) throws -> PlanReport {
        let sets = try modelSets(settings)
        var found = PlanSample<PlanImage>(limit: request.sampleCount)
        var byteCount: Int64 = 0
        var skipped = 0
        var leftOut = SkippedSources()
        let installed = sets.first?.directory.map { ModelDirectory.installed(in: $0).sorted() } ?? []
        var readings: [String: String] = [:]
        func read(_ language: String) -> String {
            if let known = readings[language] { return known }
            let written = LanguageSpecification.written(language) ?? language
            let specification = LanguageWords.specification(written, installed: installed) ?? written
            readings[language] = specification
            return specification
        }
        var shown = ContinuousClock.now
        try feed.read { item in
            switch item {
            case .skipped(let source, let reason):
                skipped += 1
                if let line = leftOut.add(source, reason) { context.report(.detail(line)) }
            case .failed(let source, let failure):
                skipped += 1
                if let line = leftOut.add(source, failure.detail) { context.report(.detail(line)) }
            // Priorities do not matter to an estimate.
            case .note: break
            case .entry(let entry):
                byteCount += entry.fingerprint?.byteCount ?? 0
                found.add(
                    PlanImage(
                        source: entry.source.withoutSecrets, fingerprint: entry.fingerprint,
                        language: read(entry.language ?? request.recognition.language ?? settings.ocr.language),
                        signedURL: entry.source.withoutSecrets == entry.source ? nil : SignedURL(entry.source)))
                if ContinuousClock.now - shown > OperationContext.progressInterval {
                    shown = .now
                    context.report(.listing(found: found.count))
                }
            }
            return true
        }
        for line in leftOut.summary { context.report(.detail(line)) }
        guard found.count > 0 else { throw OperationError("no images were found") }
        let images = found.elements
        let machines: Int = request.machines
        let slots = request.workers ?? settings.workerCount(cores: MachineShare.current().workerCount)
        let price = request.costPerHour ?? (settings.costPerHour > 0 ? settings.costPerHour : nil)
        var profile = try settings.profile.applying(request.recognition.options)
        // Each set of models is tried as the ordinary one.
        profile.models = .fast
        var report = PlanReport(
            imageCount: found.count, byteCount: byteCount, skippedCount: skipped, sampleCount: images.count,
            slots: slots, machines: machines, costPerHour: price, forecasts: [])
        let stores = try StoreAccess.stores(settings, environment: context.environment)
        let definition = try definition(settings, slots: slots)
        report.reader = definition.map { ($0.name, $0.parallelCount) }
        for models in sets {
            var models = models
            var forecast: PlanForecast?
            if let directory = models.directory {
                var missing = Set(images.map(\.language)).sorted().flatMap {
                    ModelDirectory.missing(specification: $0, in: directory)
                }
                if profile.needsDetector, !ModelDirectory.hasOrientationModel(in: directory) { missing.append("osd") }
                if missing.isEmpty {
                    // It reads the sample once: the pages that are doubtful with the ordinary models.
                    let secondReader = report.forecasts.isEmpty ? definition : nil
                    profile.reader = secondReader?.name
                    let run = PlanRun(images, profile: profile) { [name = models.name] ended in
                        context.report(.sampling(models: name, ended: ended, total: images.count))
                    }
                    forecast = PlanForecast(
                        run.run(
                            NodeSettings.workers(settings, slotCount: slots, tessdata: directory), stores: stores,
                            prefetchBytes: settings.worker.prefetchByteCount, reader: secondReader,
                            conditions: ReaderSettings.conditions(context.environment)),
                        imageCount: found.count, slots: slots, machines: machines, costPerHour: price)
                } else {
                    models.complaint = "no model for \(Set(missing).sorted().joined(separator: ", ")) in \(directory)"
                }
            }
            report.forecasts.append((models, forecast))
        }
        return report
    }
}
