import ArgumentParser
import ClusterModel
import OCRClient
import Operations
import Results

/// `node plan`.
struct PlanCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "plan", abstract: "Estimate time, cost and accuracy from a sample.",
        discussion: """
            Lists all sources and recognises a sample on this machine: with your options, also with tessdata_best if it \
            is installed, and at each --quality level. Nothing is submitted and no node is required. If a busy node shares \
            this machine's cores, the time estimate will be too high. --reader runs on the \
            sample's low-confidence pages, and its usual charges apply.

            --truth compares levels, installed models and free local fallback engines with your transcriptions. \
            A paid or remote engine gets pages only if --reader names it.

            Example: node plan s3://scans/1914/ --language deu --cost-per-hour 0.17 --machines 50
            """)

    @Argument(
        help: ArgumentHelp(
            "Files, directories, s3://bucket/prefix, http(s)://…, or - to read one source per line from standard input.",
            valueName: "source"))
    var sources: [String] = []

    @OptionGroup var client: ClientOptions

    @Option(help: ArgumentHelp("Number of images to sample, 1 to 100000.", valueName: "n"))
    var sample = 200

    @Option(help: ArgumentHelp("Estimate for this many pages like the sample (default: all sources).", valueName: "n"))
    var pages: Int?

    @Option(
        help: ArgumentHelp(
            "A folder of transcriptions (text, ALTO, PAGE or hOCR) named like the images, to measure error rates.",
            valueName: "dir"
        ))
    var truth: String?

    @OptionGroup var recognition: RecognitionOptions<PlanFlags>

    @Option(help: ArgumentHelp("A list of sources, as for `node submit`.", valueName: "file"))
    var manifest: String?

    @Option(
        name: OptionNames.all("--workers"),
        help: ArgumentHelp(
            "Number of worker processes (default: one per available core).", valueName: "n"))
    var workers: Int?

    @Option(help: ArgumentHelp("Number of machines like this one to estimate for.", valueName: "n"))
    var machines = 1

    @Option(help: ArgumentHelp("Hourly cost of one machine in dollars (default: cost_per_hour).", valueName: "dollars"))
    var costPerHour: Double?

    @Flag(help: "Print the result as JSON.")
    var json = false

    func validate() throws {
        if sources.isEmpty, manifest == nil { throw ValidationError("Specify a SOURCE or --manifest.") }
        if truth?.isEmpty == true { throw ValidationError("--truth must name a folder.") }
        if !(1...100_000).contains(sample) { throw ValidationError("--sample must be 1 to 100000.") }
        if let pages, !(1...10_000_000_000).contains(pages) {
            throw ValidationError("--pages must be 1 to 10000000000.")
        }
        if !(1...1_000_000).contains(machines) { throw ValidationError("--machines must be 1 to 1000000.") }
        if let workers, !(1...Limits.workerCount).contains(workers) {
            throw ValidationError("--workers must be 1 to \(Limits.workerCount).")
        }
        do { _ = try Profile.standard.applying(recognition.profile.asked) } catch { throw ValidationError("\(error).") }
        if let costPerHour, !(0...Limits.costPerHour).contains(costPerHour) {
            throw ValidationError("--cost-per-hour must be 0 to \(Int(Limits.costPerHour)).")
        }
    }

    func run() async throws {
        let context = client.context { Output.show($0, showsProgress: !json) }
        let list: SourceList = try recognition.byPath.list(sources, manifest: manifest)
        var request = PlanRequest(try await context.findingManifest(in: list), recognition.request)
        (request.sampleCount, request.workers, request.machines, request.costPerHour) = (
            sample, workers, machines, costPerHour
        )
        (request.truth, request.pageCount) = (truth, pages)
        for text in recognition.request.warnings(forOutputs: []) { Output.show(.warning(text)) }
        let report = try await context.plan(request)
        Output.result(json ? report.json.line + "\n" : report.text)
        if !report.hasForecast { throw ExitCode.failure }
    }

}
