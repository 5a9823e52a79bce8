// The checks of fallback engines in `node doctor`. Only endpoints that cluster.conf names are contacted.

import Readers

extension Doctor {
    func readers(_ definitions: [ReaderDefinition]) async -> [DoctorFinding] {
        var findings: [DoctorFinding] = []
        for definition in definitions {
            let check = "reader \(definition.name)"
            do throws(ReaderFailure) {
                try await FallbackEngine(definition, directory: nil, conditions: ReaderSettings.conditions(environment))
                    .check()
                let pages = definition.parallelCount == 1 ? "one page" : "\(definition.parallelCount) pages"
                findings.append(DoctorFinding(check, .ok, "\(definition.location), \(pages) at a time"))
            } catch {
                findings.append(
                    DoctorFinding(
                        check, .warn, "\(definition.location): \(error.message)",
                        fix:
                            "pages wait for it or go to other nodes; test it: node readers test \(definition.name) PAGE.png"
                    ))
            }
            if let advice = promptAdvice(for: definition) { findings.append(advice) }
        }
        return findings
    }

    /// A warning if a model that was trained on its publisher's prompt still gets the preset's.
    private func promptAdvice(for definition: ReaderDefinition) -> DoctorFinding? {
        guard case .endpoint(let endpoint) = definition.access, let source = endpoint.dialect.publisherPromptSource
        else { return nil }
        return DoctorFinding(
            "prompt \(definition.name)", .warn,
            "\(endpoint.model) does best with its publisher's prompt, which the preset does not include",
            fix: "under [readers.\(definition.name)], set prompt = '''TEXT''', where TEXT is \(source)")
    }
}
