import ArgumentParser
internal import ClusterConfiguration
internal import ClusterModel
import Foundation
import Glibc
internal import NodeRuntime
internal import OCR
internal import Readers
internal import Results
internal import Submission
internal import Wire

/// `node plan`.
package struct PlanCommand: AsyncParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "plan", abstract: "Estimate time, cost and confidence from a sample.",
        discussion: """
            Lists all sources and recognises a sample on this machine with the installed models (fast) and, if \
            present, with tessdata_best (best). Nothing is submitted and no node is required. If a busy node shares \
            this machine's cores, the time estimate will be too high.

            Example: node plan s3://scans/1914/ --language deu --cost-per-hour 0.17 --machines 50
            """)

    @Argument(
        help: ArgumentHelp(
            "Files, directories, s3://bucket/prefix, http(s)://…, or - to read one source per line from standard input.",
            valueName: "source"))
    package var sources: [String] = []

    @OptionGroup package var client: ClientOptions

    @Option(help: ArgumentHelp("Number of images to sample, 1 to 100000.", valueName: "n"))
    package var sample = 200

    @Option(
        name: [.long, .customShort("l"), .customLong("lang")],
        help: ArgumentHelp(
            "Language of the images, such as eng or deu+eng; auto detects it for each page.", valueName: "language"))
    package var language: String?

    @OptionGroup package var byPath: LanguageForOptions

    @Option(help: ArgumentHelp("A list of sources, as for `node submit`.", valueName: "file"))
    package var manifest: String?

    @OptionGroup package var page: PageOptions

    @Option(
        help: ArgumentHelp(
            "Fallback OCR engine to run on the sample's low-confidence pages; its usual charges apply.",
            valueName: "name"))
    package var reader: String?

    @Option(
        help: ArgumentHelp(
            "Number of worker processes (default: one per available core).", valueName: "n"))
    package var workers: Int?

    @Option(help: ArgumentHelp("Number of machines like this one to estimate for.", valueName: "n"))
    package var machines = 1

    @Option(help: ArgumentHelp("Hourly cost of one machine in dollars (default: cost_per_hour).", valueName: "dollars"))
    package var costPerHour: Double?

    @Flag(help: "Print the result as JSON.")
    package var json = false

    package init() {}

    package func validate() throws {
        if sources.isEmpty, manifest == nil { throw ValidationError("Specify a SOURCE or --manifest.") }
        try LanguageOption.check(language)
        if !(1...100_000).contains(sample) { throw ValidationError("--sample must be 1 to 100000.") }
        if !(1...1_000_000).contains(machines) { throw ValidationError("--machines must be 1 to 1000000.") }
        if let workers, !(1...Limits.workerCount).contains(workers) {
            throw ValidationError("--workers must be 1 to \(Limits.workerCount).")
        }
        if let psm = page.psm, !Profile.pageSegmentationModes.contains(Int(psm)) {
            throw ValidationError("--psm must be 1 or 3 to 13.")
        }
        if let dpi = page.dpi, !Profile.resolutions.contains(Int(dpi)) {
            throw ValidationError("--dpi must be 70 to 2400.")
        }
        if let costPerHour, !(0...Limits.costPerHour).contains(costPerHour) {
            throw ValidationError("--cost-per-hour must be 0 to \(Int(Limits.costPerHour)).")
        }
    }

    package func run() async throws {
        try await runCommand {
            let settings = try NodeConfiguration.found(flag: client.config)
            let arguments = RawArguments.process
            let rules = try byPath.rules()
            let feed = try SourceFeed(
                sources: arguments.bytes(of: sources), manifest: manifest.map { arguments.bytes(of: $0) },
                isNullSeparated: false, rules: rules, remotes: ConfiguredListing(client))
            for note in try feed.checkManifest() { Output.message("note: \(HumanText.printable(note))") }
            // Listing and recognising block: on a thread of their own.
            let report = try await OwnThread.run { try self.plan(feed, settings) }
            Output.endProgress()
            Output.result(json ? report.json.line + "\n" : report.text)
            return report.hasForecast ? 0 : 1
        }
    }

    // MARK: Settings

    /// Each set of models, where it is installed, or why there is nothing to compare.
    private func modelSets(_ settings: NodeConfiguration) throws -> [PlanReport.Models] {
        let configured = settings.ocr.tessdata
        guard let fast = ModelDirectory.locate(configured: configured.isEmpty ? nil : configured) else {
            throw CommandFailure(
                "no Tesseract models were found", hint: "on Debian: apt-get install tesseract-ocr-eng", exitCode: 78)
        }
        let wanted = settings.ocr.bestTessdata
        let best = ModelDirectory.locateBest(configured: wanted.isEmpty ? nil : wanted, beside: fast)
        let nothing =
            wanted.isEmpty ? "no tessdata_best models are installed ([ocr] tessdata_best)" : "no models in \(wanted)"
        return [
            PlanReport.Models(name: "fast", directory: fast, complaint: nil),
            PlanReport.Models(name: "best", directory: best, complaint: best == nil ? nothing : nil),
        ]
    }

    /// The second reader that was asked for. Throws `CommandFailure` where this machine has none of that name.
    private func definition(_ settings: NodeConfiguration, slots: Int) throws -> ReaderDefinition? {
        guard let reader else { return nil }
        let definitions = ReaderSettings.definitions(
            settings, dataDirectory: try ReaderSettings.directory(of: client), slots: slots,
            share: MachineShare.current())
        guard let found = definitions.first(where: { $0.name == reader }) else {
            throw CommandFailure(
                "this machine has no reader '\(reader)'", hint: "`node readers` lists the available readers",
                exitCode: 3)
        }
        return found
    }

    // MARK: Running

    private func plan(_ feed: SourceFeed, _ settings: NodeConfiguration) throws -> PlanReport {
        let sets = try modelSets(settings)
        var found = PlanSample<PlanImage>(limit: sample)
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
        let isInteractive = Terminal.isInteractive(STDERR_FILENO) && !json
        var shown = ContinuousClock.now
        try feed.read { item in
            switch item {
            case .skipped(let source, let reason):
                skipped += 1
                if let line = leftOut.add(source, reason) { Output.message(line) }
            case .failed(let source, let failure):
                skipped += 1
                if let line = leftOut.add(source, failure.detail) { Output.message(line) }
            // Priorities do not matter to an estimate.
            case .note: break
            case .entry(let entry):
                byteCount += entry.fingerprint?.byteCount ?? 0
                found.add(
                    PlanImage(
                        source: entry.source, fingerprint: entry.fingerprint,
                        language: read(entry.language ?? language ?? settings.ocr.language)))
                if isInteractive, ContinuousClock.now - shown > .milliseconds(200) {
                    shown = .now
                    Output.draw("\(HumanText.count(UInt64(found.count))) images found")
                }
            }
            return true
        }
        for line in leftOut.summary { Output.message(line) }
        guard found.count > 0 else { throw CommandFailure("no images were found") }
        let images = found.elements
        let slots = workers ?? settings.workerCount(cores: MachineShare.current().workerCount)
        let price = costPerHour ?? (settings.costPerHour > 0 ? settings.costPerHour : nil)
        var asked = Ocr_V1_ProfileMessage()
        page.apply(to: &asked)
        var profile = try asked.applied(to: settings.profile)
        var report = PlanReport(
            imageCount: found.count, byteCount: byteCount, skippedCount: skipped, sampleCount: images.count,
            slots: slots, machines: machines, costPerHour: price, forecasts: [])
        let stores = try StoreAccess.stores(settings)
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
                        guard isInteractive else { return }
                        let bar = ProgressText.bar(
                            finished: UInt64(ended), total: UInt64(images.count), width: 30)
                        Output.draw("\(bar)  \(name): \(ended) of \(images.count) sample images")
                    }
                    forecast = PlanForecast(
                        run.run(
                            RunOptions.workers(settings, slotCount: slots, tessdata: directory), stores: stores,
                            prefetchBytes: settings.worker.prefetchByteCount, reader: secondReader,
                            conditions: ReaderSettings.conditions),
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

/// Runs what blocks on a thread of its own.
enum OwnThread {
    static func run<Value: Sendable>(_ body: @escaping @Sendable () throws -> Value) async throws -> Value {
        try await withCheckedThrowingContinuation { continuation in
            let thread = Thread { continuation.resume(with: Result { try body() }) }
            // A walk recurses once a folder (DirectoryWalk.depthLimit).
            thread.stackSize = 4 << 20
            thread.start()
        }
    }
}
