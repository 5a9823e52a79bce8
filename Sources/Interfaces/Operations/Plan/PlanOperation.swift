// Estimating time, cost and confidence from a sample that this machine recognises.

import ClusterConfiguration
import ClusterModel
import Glibc
import NodeEngine
import NodeSupport
import OCR
import OCRClient
import ObjectStorage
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
    /// Pages to estimate for; nil for those of the sources.
    package var pageCount: Int?
    /// Dollars per machine; nil for the configured cost.
    package var costPerHour: Double?
    /// A folder of transcriptions. The sample is then taken from the images that have one.
    package var truth: String?

    package init(_ list: SourceList, _ recognition: RecognitionRequest) {
        self.list = list
        self.recognition = recognition
    }
}

extension OperationContext {
    /// Lists all sources and recognises a sample. Needs no node.
    package func plan(_ request: PlanRequest) async throws -> PlanReport {
        let settings = try configuration()
        let feed = try await choosingImages(of: try await feed(request.list))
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
    private func modelSets(_ settings: NodeConfiguration, fast: String) -> [PlanReport.Models] {
        let wanted = settings.ocr.bestTessdata
        let best = NodeSettings.optionalModels(settings, tessdata: fast).bestTessdata
        let nothing =
            wanted.isEmpty ? "no tessdata_best models are installed ([ocr] tessdata_best)" : "no models in \(wanted)"
        return [
            PlanReport.Models(name: "fast", directory: fast, complaint: nil),
            PlanReport.Models(name: "best", directory: best, complaint: best == nil ? nothing : nil),
        ]
    }

    /// The fallback engines to try: the one that was asked for, else with transcriptions all that are local and free,
    /// else the configured one.
    /// Throws `OperationError` where this machine has none of that name.
    private func readers(_ settings: NodeConfiguration, slots: Int) throws -> [ReaderDefinition] {
        let reader: String? =
            request.recognition.options["reader"] ?? (request.truth == nil ? settings.profile.reader : nil)
        guard reader.map({ !$0.isEmpty }) ?? (request.truth != nil) else { return [] }
        let definitions = try context.readers(settings, slots: slots)
        guard let reader else {
            for name in definitions.map(\.name) where !settings.isLocalAndFree(reader: name) {
                context.report(.note("\(name) may be paid or remote; to score it, add --reader \(name)"))
            }
            return definitions.filter { settings.isLocalAndFree(reader: $0.name) }
        }
        guard let found = definitions.first(where: { $0.name == reader }) else {
            throw OperationError(
                "this machine has no fallback engine '\(reader)'", hint: "`node readers` lists the available ones",
                kind: .refused)
        }
        return [found]
    }

    /// Blocks.
    func plan(_ feed: SourceFeed, _ settings: NodeConfiguration) throws -> PlanReport {
        let ordinary: String = try NodeSettings.tessdata(settings)
        var found = PlanSample<PlanImage>(limit: request.sampleCount)
        var folder: TruthFolder? = try request.truth.map(TruthFolder.init)
        var byteCount: Int64 = 0
        var skipped = 0
        let installed = ModelDirectory.installed(in: ordinary).sorted()
        var readings: [String: String] = [:]
        func read(_ named: String?) -> String {
            let language: String = named ?? request.recognition.language ?? settings.ocr.namedLanguage
            guard !language.isEmpty else { return "" }
            if let known = readings[language] { return known }
            let written = LanguageSpecification.written(language) ?? language
            let specification = LanguageWords.specification(written, installed: installed) ?? written
            readings[language] = specification
            return specification
        }
        var inS3 = S3Sources()
        inS3.prefixCount = feed.sources.filter { SourceReference(bytes: $0).remoteScheme == .s3 }.count
        try context.listImages(of: feed, language: read) { item, image in
            inS3.add(item)
            if case .note = item { return }
            guard let image else { return skipped += 1 }
            byteCount += image.fingerprint?.byteCount ?? 0
            found.add(image)
            folder?.offer(image)
        }
        let pairs = try folder?.pairs(limit: request.sampleCount) { context.report(.warning($0)) }
        let images: [PlanImage] = pairs?.map(\.image) ?? found.elements
        let machines: Int = request.machines
        let slots = request.workers ?? settings.workerCount(cores: MachineShare.current().workerCount)
        let price = request.costPerHour ?? (settings.costPerHour > 0 ? settings.costPerHour : nil)
        var profile = try settings.profile.applying(request.recognition.options)
        // Each set of models is tried as the ordinary one.
        profile.models = .fast
        if pairs?.contains(where: \.truth.isOfLine) == true, request.recognition.options["psm"] == nil {
            context.report(
                .warning("images of single lines are read as pages, which adds errors; use --psm 7 for them"))
        }
        var report = PlanReport(
            imageCount: found.count, byteCount: byteCount, skippedCount: skipped, sampleCount: images.count,
            slots: slots, machines: machines, costPerHour: price, forecasts: [])
        (report.quality, report.pageCount) = (profile.quality.rawValue, request.pageCount)
        report.unmatched = folder.map { ($0.loneImages, $0.loneTranscriptions) }
        let readers: [ReaderDefinition] = try readers(settings, slots: slots)
        let asked: ReaderDefinition? = readers.first { $0.name == profile.reader }
        report.reader = asked.map { ($0.name, $0.parallelCount) }
        var trials = PlanTrials(
            images: images, truths: pairs?.map(\.truth), report: report, settings: settings, context: context,
            stores: try StoreAccess.stores(settings, environment: context.environment))
        var measured: PlanLevel?
        for var models in modelSets(settings, fast: ordinary) {
            // The fallback engine reads the sample once: the pages that have low confidence with the ordinary models.
            let reader: ReaderDefinition? = report.forecasts.isEmpty ? asked : nil
            let level: PlanLevel? = models.directory.map {
                trials.level(profile, in: $0, reader: reader, label: report.setting(with: models))
            }
            models.complaint = models.complaint ?? level?.complaint
            report.forecasts.append((models, level?.forecast))
            if measured == nil, level?.forecast != nil { measured = level }
        }
        let files = zip(images, measured?.pageCounts ?? []).compactMap {
            (image: PlanImage, pageCount: Int) -> S3Forecast.File? in
            guard image.source.remoteScheme == .s3 else { return nil }
            return S3Forecast.File(byteCount: image.fingerprint?.byteCount ?? 0, pageCount: pageCount)
        }
        inS3.scale(by: measured?.forecast.map { $0.imageCount / Double(found.count) } ?? 1)
        report.s3 = S3Forecast(inS3, sample: files, machines: machines, hours: measured?.forecast?.hours?.value)
        for quality in Profile.Quality.allCases {
            var profile: Profile = profile
            profile.quality = quality
            report.levels.append(trials.level(profile, in: ordinary, reader: nil, label: quality.rawValue))
        }
        for reader in readers where pairs != nil {
            report.levels.append(trials.level(profile, in: ordinary, reader: reader, label: reader.name))
        }
        report.comparison = trials.compareModels(profile, in: ordinary)
        // The workers have ended, and so count among the children.
        var used = tms()
        times(&used)
        let ticks: Int = used.tms_utime + used.tms_stime + used.tms_cutime + used.tms_cstime
        report.cpuSeconds = Double(ticks) / Double(sysconf(Int32(_SC_CLK_TCK)))
        return report
    }
}

/// Recognises one sample in several ways, in each of them once.
private struct PlanTrials {
    struct Way: Hashable {
        let profile: Profile
        let directory: String
    }

    let images: [PlanImage]
    /// Of each image.
    let truths: [Transcription]?
    /// For the sizes of the batch and the fleet.
    let report: PlanReport
    let settings: NodeConfiguration
    let context: OperationContext
    let stores: RemoteStores
    var known: [Way: PlanLevel] = [:]

    /// Letters of each transcription that tell the script.
    private static let scriptLetterCount: Int = 200

    /// The images with the language that a run gives to those that name none.
    private func labelledImages(_ profile: Profile) -> [PlanImage] {
        let usual: String = profile.quality == .auto ? LanguageSpecification.automatic : settings.ocr.language
        var labelled: [PlanImage] = images
        for index in labelled.indices where labelled[index].language.isEmpty { labelled[index].language = usual }
        return labelled
    }

    /// Tries the installed models that fit the script of the transcriptions; nil without those. Blocks.
    mutating func compareModels(_ profile: Profile, in directory: String) -> ModelComparison? {
        guard let truths else { return nil }
        let languages = Set(labelledImages(profile).map(\.language))
        let requested = ModelComparison.Entry(
            language: languages.count == 1 ? languages.first : nil,
            level: level(profile, in: directory, reader: nil, label: profile.quality.rawValue))
        let letters: [Unicode.Scalar] = truths.flatMap { truth in
            Array(
                truth.pages.joined().unicodeScalars.lazy.filter(\.properties.isAlphabetic).prefix(
                    Self.scriptLetterCount))
        }
        let rivals = ModelDirectory.installed(in: directory).sorted().filter {
            $0 != requested.language && NamedModel($0, in: directory).fits(letters)
        }
        for name in Set(rivals + languages.compactMap(LanguageSpecification.names).joined()).sorted()
        where NamedModel(name, in: directory).properties.isAdapted {
            context.report(.warning("the scores of \(name) are too good if it was adapted on these pages"))
        }
        return ModelComparison(requested: requested, rivals: rivals, imageCount: images.count) { model, positions in
            var relabelled = positions.map { images[$0] }
            for index in relabelled.indices { relabelled[index].language = model }
            var trials = PlanTrials(
                images: relabelled, truths: positions.map { truths[$0] }, report: report, settings: settings,
                context: context, stores: stores)
            return trials.level(profile, in: directory, reader: nil, label: model)
        }
    }

    /// Blocks.
    ///
    /// - Parameters:
    ///   - directory: of Tesseract's models.
    ///   - label: what the progress bar says.
    mutating func level(_ profile: Profile, in directory: String, reader: ReaderDefinition?, label: String) -> PlanLevel
    {
        var profile: Profile = profile
        profile.reader = reader?.name
        let way = Way(profile: profile, directory: directory)
        let level: PlanLevel = known[way] ?? measure(profile, in: directory, reader: reader, label: label)
        known[way] = level
        return level
    }

    private func measure(_ profile: Profile, in directory: String, reader: ReaderDefinition?, label: String)
        -> PlanLevel
    {
        var profile: Profile = profile
        if profile.quality == .auto {
            profile.autoModels = NodeSettings.optionalModels(settings, tessdata: directory).lineModel?.modelNames ?? []
        }
        let images: [PlanImage] = labelledImages(profile)
        var level = PlanLevel(quality: profile.quality.rawValue, reader: reader?.name)
        var missing = Set(
            Set(images.map(\.language)).flatMap { ModelDirectory.missing(specification: $0, in: directory) })
        if profile.requiresDetector, !ModelDirectory.hasOrientationModel(in: directory) { missing.insert("osd") }
        guard missing.isEmpty else {
            level.complaint = "no model for \(missing.sorted().joined(separator: ", ")) in \(directory)"
            return level
        }
        let run = PlanRun(images, profile: profile, keepsTexts: truths != nil) { [context, images] ended in
            context.report(.sampling(models: label, ended: ended, total: images.count))
        }
        let measurements: [PlanMeasurement] = run.run(
            NodeSettings.workers(settings, slotCount: report.slots, tessdata: directory), stores: stores,
            prefetchBytes: settings.worker.prefetchByteCount, reader: reader,
            conditions: ReaderSettings.conditions(context.environment))
        level.complaint = PlanLevel.complaint(about: measurements, profile)
        guard level.complaint == nil else { return level }
        level.forecast = PlanForecast(
            measurements, imageCount: report.imageCount, pageCount: report.pageCount, slots: report.slots,
            machines: report.machines,
            costPerHour: report.costPerHour)
        level.pageCounts = measurements.map { $0.filePageCount ?? $0.pageCount }
        level.accuracy = truths.map { PlanAccuracy(images, $0, measurements) }
        return level
    }
}
