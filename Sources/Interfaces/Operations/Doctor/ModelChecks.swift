// `node doctor`: do the installed models work?

import ClusterModel
import NodeEngine
import OCR
import WorkerPool

enum ModelChecks {
    /// A failure for each model that cannot read the test page. Blocks.
    ///
    /// A test takes about a second and a machine may have 160 models, so only those of `language` and those whose files look
    /// damaged are tested.
    static func findings(_ workers: WorkerPoolConfiguration, language: String) -> [Finding] {
        var findings: [Finding] = []
        let configured = LanguageSpecification.names(in: language) ?? []
        func passes(_ name: String, in directory: String, _ test: ModelTest) -> Bool {
            guard configured.contains(name) || !ModelDirectory.looksWhole(name, in: directory) else { return true }
            guard case .failed(let failure) = test.run(workers) else { return true }
            findings.append(
                Finding(
                    "models", .fail,
                    "\(ModelDirectory.path(of: name, in: directory)) fails the test page: \(failure.detail)",
                    cure: "replace the file; on Debian: apt-get reinstall \(ModelDirectory.debianPackage(for: name))"))
            return false
        }
        for set in Profile.ModelSet.allCases {
            guard let directory = set == .best ? workers.bestTessdata : workers.tessdata else { continue }
            let working = ModelDirectory.installed(in: directory).sorted().filter { name in
                passes(name, in: directory, ModelTest(language: name, profile: Profile(models: set)))
            }
            if set == .fast, let language = working.first, ModelDirectory.facts(of: "osd", in: directory) != nil {
                _ = passes("osd", in: directory, ModelTest(language: language, profile: Profile(rotatesPages: true)))
            }
        }
        return findings
    }
}
