// What a node can currently run. The shell determines this from its disks, workers and fallback engines, and reports
// every change to the coordinator.

import ClusterModel

/// The models, slots and fallback engines that work on a node.
package struct NodeAbilities: Hashable, Sendable {
    /// Names of the usable files of each set, with "auto" unless detection fails; nil: all are usable.
    package var models: [Profile.ModelSet: Set<String>]?
    /// Specifications that cannot be run, whatever `models` has.
    package var lacked: [Profile.ModelSet: Set<String>] = [:]
    /// Those of `Profile.lineModels` that work.
    package var lineModels: [String] = Profile.lineModels
    /// Whether the detector of orientation is installed and fails, as jobs of `Profile.Quality.auto` then would.
    package var hasBrokenDetector: Bool = false
    /// Slots whose workers cannot start: they get no jobs.
    package var closedSlots: Set<SlotIndex> = []
    /// How many pages each working fallback engine takes at once; nil if every engine takes any number.
    package var readerTurns: [String: Int]?

    package init() {}

    /// Whether jobs of a language specification can run.
    package func canRead(_ language: String, _ set: Profile.ModelSet) -> Bool {
        guard lacked[set]?.contains(language) != true else { return false }
        guard let models else { return true }
        guard let usable = models[set] else { return false }
        return usable.contains(language)
            || LanguageSpecification.names(in: language)?.allSatisfy(usable.contains) == true
    }

    /// Whether jobs with an option can run: this release knows it, and what it needs is installed.
    package func supports(_ pair: OptionPair) -> Bool {
        Profile.option(pair.name)?.accepts(pair.value) == true
            && Profile.lineModels.allSatisfy { lineModels.contains($0) || pair != .requiring(lineModel: $0) }
            && !(hasBrokenDetector && pair == .autoQuality)
    }

    /// 0 while no page can be given to the reader.
    package func turns(at reader: String) -> Int { readerTurns.map { $0[reader] ?? 0 } ?? .max }
}
