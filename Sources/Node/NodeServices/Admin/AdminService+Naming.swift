// Which batch a submission belongs to: the one that it names, the earlier one of the same sources, or a new one.

import ClusterModel
import Coordination
import FoundationEssentials
import Ledger
import NodeCore
import NodeEngine
import NodeSupport
import Submission
import SystemSupport
import Wire

extension AdminService {
    /// The batch of a submission: its name, and the batch itself where it is there.
    func naming(_ header: Ocr_V1_SubmitHeader) async throws -> (name: String, existing: Batch?) {
        let all = try await own.read { try $0.batches() }
        let live = all.filter { !$0.isRemoved }
        guard header.batch.isEmpty else {
            // Two ways to write "é" are one name; keys are made of its bytes.
            let name = header.batch.normalised(.nfc)
            let existing = live.last { $0.id.name == name } ?? live.first { $0.id.selector == name }
            return (existing?.id.name ?? name, existing)
        }
        let date = Date().formatted(.iso8601.year().month().day())
        guard !header.sources.isEmpty else {
            return ("\(date)-\(String(UInt32.random(in: 0...0xFF_FFFF) | 0x100_0000, radix: 16).dropFirst())", nil)
        }
        let sources = header.sources.map { SourceReference(bytes: Array($0)).withoutSecrets }
        let origin = facts.id.bits.bytes
        let key = await own.reads.run {
            SubmissionKeys.text(
                of: sources.map { ($0, $0.isPath ? MountLocation.text(of: $0.bytes) ?? origin : []) })
        }
        if let batch = try await latest(of: live.filter { Self.isNamed($0.id.name, by: key) }, fitting: header) {
            return (batch.id.name, batch)
        }
        // A sink may still hold the results of a batch that was removed: no name is used twice.
        let taken = Set(all.map(\.id.name))
        if let name = try await nameInSink(header, where: { Self.isNamed($0, by: key) && !taken.contains($0) }) {
            return (name, nil)
        }
        let name = "\(date)-\(key)"
        let further = (2...(taken.count + 2)).lazy.map { "\(name)-\($0)" }.first { !taken.contains($0) }
        return (taken.contains(name) ? further ?? name : name, nil)
    }

    /// The options of the work that a new batch continues: that in its sink, or that of a run into the same folder whose
    /// sources were named otherwise, as by a wildcard.
    func continuedProfile(_ header: Ocr_V1_SubmitHeader, name: String, sink: String?) async throws -> Profile? {
        if let sink, BatchName.complaint(about: name) == nil {
            // `beginSink` says what is wrong with a sink that cannot be read.
            return try? await sinks.using(sink) { try await $0.child(name).label() }?.profile
        }
        guard facts.isTemporary else { return nil }
        let runs: [Batch] = try await own.batches(named: nil).filter { $0.improves == nil }
        return try await latest(of: runs, fitting: header).flatMap { $0.profile.quality == .plain ? $0.profile : nil }
    }

    private func latest(of batches: [Batch], fitting header: Ocr_V1_SubmitHeader) async throws -> Batch? {
        for batch in batches.sorted(by: { ($0.createdSeconds, $0.id) > ($1.createdSeconds, $1.id) })
        where try await agrees(batch, with: header) {
            if try await hasRules(of: header, batch) { return batch }
        }
        return nil
    }

    /// Whether a name was made from a key: "2026-11-24-3fa9c1d07b", or that with "-2".
    private static func isNamed(_ name: String, by key: String) -> Bool {
        let rest = name.dropFirst("2026-11-24-".count)
        return rest == key || rest.hasPrefix(key + "-")
    }

    /// Whether a batch was submitted with these `--language-for` rules, as far as it records that. Its jobs keep their
    /// languages, so other rules need another batch. So does the default quality level, where the batch has named another.
    private func hasRules(of header: Ocr_V1_SubmitHeader, _ batch: Batch) async throws -> Bool {
        let rules: [Data] = header.recipe.languageRules
        guard !rules.isEmpty || header.exactOptions else { return true }
        let recipes: [Ocr_V1_SubmitRecipe] = try await changes.inventory(of: batch.id).submissions.values
            .compactMap { SubmissionCodec.recipe($0.recipe) }.filter { !$0.unspecified }
        if header.exactOptions {
            let isWanted: Bool = try header.profile.applied(to: facts.defaultProfile).quality == batch.profile.quality
            return recipes.allSatisfy { $0.languageRules == rules && (isWanted || !$0.namesQuality) }
        }
        return recipes.isEmpty || recipes.contains { $0.languageRules == rules }
    }

    /// Whether a submission asks for nothing that a batch has not.
    private func agrees(_ batch: Batch, with header: Ocr_V1_SubmitHeader) async throws -> Bool {
        let sink = header.sink.isEmpty ? batch.sink : try sinks.sink(header, nil)
        let asked =
            header.language.isEmpty && header.exactOptions ? facts.defaultLanguage(for: batch.profile) : header.language
        let scope = try await sinks.models.scope(of: batch.id.name, batch, sink: nil)
        var languages: [String] = []
        for text in [asked] + header.ruleLanguages {
            languages.append(try await sinks.models.pinned(LanguageSpecification.written(text) ?? text, in: scope))
        }
        let (language, models) = (languages[0], languages.flatMap(AdaptedModel.all))
        guard ModelCatalogue.conflict(of: models, with: scope.declared) == nil else { return false }
        let meant = LanguageWords.specification(language, installed: own.languages.installed()) ?? language
        guard sink == batch.sink, asked.isEmpty || [language, meant].contains(batch.language) else {
            return false
        }
        // A run that names auto asks for the models that there are now.
        if header.exactOptions, header.profile.namesQuality, try await !admissions.newerModels(than: batch).isEmpty {
            return false
        }
        var omitted: Profile = header.exactOptions ? facts.defaultProfile(continuing: batch.profile) : batch.profile
        // Further outputs do not change the text.
        omitted.outputs = batch.profile.outputs
        return try header.profile.applied(to: omitted) == batch.profile
    }
}

extension AdminService {
    /// Batches of a sink among which a submission without a name looks for its earlier one.
    private static let searchedBatchCount = 1_000

    /// The latest batch in the sink of a submission that has a matching name and the submission's options. Automatic names
    /// begin with the date, so the same command would otherwise begin a new batch on the next day.
    fileprivate func nameInSink(_ header: Ocr_V1_SubmitHeader, where matches: (String) -> Bool) async throws -> String?
    {
        guard let sink = try sinks.sink(header, nil), let root = try? Sink.storage(sink, stores),
            // `beginSink` says what is wrong with a sink that cannot be listed.
            let names = try? await root.children(limit: Self.searchedBatchCount)
        else { return nil }
        for name in names.filter(matches).reversed() {
            guard let label = try await sinks.using(sink, { try await $0.child(name).label() }) else { continue }
            let profile = try header.profile.applied(to: facts.defaultProfile(continuing: label.profile))
            let wanted = header.language.isEmpty ? facts.defaultLanguage(for: profile) : header.language
            let scope = try await sinks.models.scope(of: name, nil, sink: sink)
            let language = try await admissions.read(language: wanted, models: profile.models, in: scope).specification
            if label.differences(from: profile, language: language).isEmpty { return name }
        }
        return nil
    }
}
