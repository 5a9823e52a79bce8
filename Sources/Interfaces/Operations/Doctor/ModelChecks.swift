// `node doctor`: do the installed models work?

import ClusterModel
import NodeEngine
import OCR
import Wire
import WorkerPool

enum ModelChecks {
    /// A failure for each model that cannot read the test page. Blocks.
    ///
    /// A test takes about a second and a machine may have 160 models, so only those of `language` and those whose files look
    /// damaged are tested.
    static func findings(_ workers: WorkerPoolConfiguration, language: String) -> [DoctorFinding] {
        var findings: [DoctorFinding] = []
        let configured = LanguageSpecification.names(in: language) ?? []
        func passes(_ name: String, in directory: String, _ test: ModelTest) -> Bool {
            guard configured.contains(name) || !ModelDirectory.isComplete(name, in: directory) else { return true }
            guard case .failed(let failure) = test.run(workers) else { return true }
            let set: Profile.ModelSet = directory == workers.tessdata ? .fast : .best
            findings.append(
                DoctorFinding(
                    "models", .fail,
                    "\(ModelDirectory.path(of: name, in: directory)) fails the test page: \(failure.detail)",
                    fix: "replace the file: \(set.installHint(for: [name], in: directory, replacing: true))"))
            return false
        }
        for set in Profile.ModelSet.allCases {
            guard let directory = set == .best ? workers.bestTessdata() : workers.tessdata else { continue }
            let working = ModelDirectory.installed(in: directory).sorted().filter { name in
                passes(name, in: directory, ModelTest(language: name, profile: Profile(models: set)))
            }
            if set == .fast, let language = working.first, ModelDirectory.facts(of: "osd", in: directory) != nil {
                _ = passes("osd", in: directory, ModelTest(language: language, profile: Profile(rotatesPages: true)))
            }
        }
        return findings
    }

    /// Whether `--quality best` works. Blocks.
    ///
    /// - Parameter isRequired: the configuration makes it the default.
    static func lineModel(_ workers: WorkerPoolConfiguration, isRequired: Bool) -> DoctorFinding {
        let fix: String = "run `node models install \(workers.lineModel()?.names.last ?? Profile.lineModel)`"
        guard let location = workers.lineModel() else {
            return isRequired
                ? DoctorFinding("line model", .fail, "not installed, but [ocr] quality is best", fix: fix)
                : DoctorFinding("line model", .ok, "not installed; for --quality best, \(fix)")
        }
        do throws(Failure) {
            return DoctorFinding("line model", .ok, "\(try testLineModel(workers)) in \(location.directory)")
        } catch {
            return DoctorFinding("line model", .fail, "\(location.directory): \(error.detail)", fix: fix)
        }
    }

    /// Whether handwriting is installed, and has the published word lists of the installed languages. `lineModel` tests it.
    /// Blocks.
    static func handwriting(_ workers: WorkerPoolConfiguration) -> DoctorFinding {
        let fix: String = "run `node models install handwriting`"
        guard let files = workers.lineModel().flatMap({ LineModelFiles(directory: $0.directory) }),
            files.readsHandwriting
        else { return DoctorFinding("handwriting", .ok, "not installed; to search handwritten pages, \(fix)") }
        let missing: [String] = Langdata.languages(in: workers.tessdata).filter {
            !files.wordLanguages.contains($0) && !Langdata.downloads(of: $0).isEmpty
        }
        let text: String = "installed \(wordLists(of: files))"
        guard !files.wordLanguages.isEmpty else { return DoctorFinding("handwriting", .warn, text, fix: fix) }
        return DoctorFinding(
            "handwriting", .ok, missing.isEmpty ? text : "\(text); for \(missing.joined(separator: " ")), \(fix)")
    }

    /// "with word lists for deu eng".
    static func wordLists(of files: LineModelFiles) -> String {
        files.wordLanguages.isEmpty
            ? "without word lists" : "with word lists for \(files.wordLanguages.joined(separator: " "))"
    }

    /// Has a new worker load the line model, which reads a test line. Blocks.
    ///
    /// - Returns: "lines:1a2b3c4d5e6f7a8b with ONNX Runtime 1.32.0".
    static func testLineModel(_ workers: WorkerPoolConfiguration) throws(Failure) -> String {
        let installed: Set<String> = ModelDirectory.installed(in: workers.tessdata)
        let language: String = installed.contains("eng") ? "eng" : installed.min() ?? "eng"
        let result: JobResult = try ModelTest(language: language, profile: Profile(quality: .best)).result(workers)
        let model: Substring = result.models.split(separator: ",").last ?? ""
        return "\(model) with ONNX Runtime \(EngineName(result.engine).runtime ?? "")"
    }
}

extension ModelTest {
    /// What a worker made of the test page. Blocks.
    func result(_ workers: WorkerPoolConfiguration) throws(Failure) -> JobResult {
        let verdict: Verdict = run(workers)
        if case .failed(let failure) = verdict { throw failure }
        guard case .passed(let stored) = verdict, let result = try? ResultCodec.decode(stored.body) else {
            throw Failure(.workerCrashed, "no worker could be started")
        }
        return result
    }
}
