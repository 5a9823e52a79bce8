// What a job requires of a node besides a slot: models, a fallback engine, support for its options and a responsive
// origin. A thief lists the requirements that it lacks in its steal requests.

import ClusterModel

/// Something that a node may lack while others have it: it leaves such jobs to them.
package enum JobRequirement: Hashable, Comparable, Sendable {
    /// Models of a language as it is specified ("deu+eng"), of one of the two sets; or `orientationModel`.
    case language(String, Profile.ModelSet)
    /// A fallback engine, by name.
    case reader(String)
    /// A release that knows an option and its value; for `OptionPair.requiring(lineModel:)` also that model.
    case option(OptionPair)
    /// A response from the origin of the job's file.
    case origin(SourceOrigin)

    package static let orientationModel: String = "osd"

    /// The files and options that jobs of a profile need besides the models of their language.
    package static func support(for profile: Profile, language: String) -> [JobRequirement] {
        var needs: [JobRequirement] = profile.laterPairs.filter { $0.name != Profile.recordedModels.name }.map {
            .option($0)
        }
        if profile.quality == .auto, let model = profile.requiredLineModel {
            needs.append(.option(.requiring(lineModel: model)))
        }
        if language == LanguageSpecification.automatic {
            needs += profile.autoLanguages.map { .language($0, profile.models) }
        }
        if profile.requiresDetector { needs.append(.language(orientationModel, .fast)) }
        if profile.pageSegmentationMode == 1 || profile.pageSegmentationMode == 12 {
            needs.append(.language(orientationModel, profile.models))
        }
        return needs
    }

    /// How a thief names it: the same text at every node, at most `Limits.stealNeedByteCount` bytes.
    package var text: String {
        switch self {
        case .language(let specification, let models): "language \(models.rawValue) \(specification)"
        case .reader(let name): "reader \(name)"
        case .option(let pair): "option \(pair.name)=\(pair.value)"
        case .origin(.host(let name)): "host \(name)"
        case .origin(.node(let id)): "node \(id)"
        }
    }

    /// Whether the requirement is a responsive origin rather than something installed on the node.
    var isOrigin: Bool { if case .origin = self { true } else { false } }

    private var sortKey: (Int, String) {
        switch self {
        case .language: (0, text)
        case .origin: (1, text)
        case .reader: (2, text)
        case .option: (3, text)
        }
    }

    package static func < (left: JobRequirement, right: JobRequirement) -> Bool { left.sortKey < right.sortKey }
}

extension QueueEntry {
    var needs: [JobRequirement] {
        var needs: [JobRequirement] = [.language(language, models)] + support
        if let origin { needs.append(.origin(origin)) }
        if let reader { needs.append(.reader(reader)) }
        return needs
    }

    func has(_ need: JobRequirement) -> Bool {
        if case .origin(let origin) = need, origin.isFolder(of: source) { return true }
        return needs.contains(need)
    }

    /// Whether a node that lacks these can run the job.
    func suits(lacking needs: Set<String>) -> Bool {
        guard !needs.isEmpty else { return true }
        if self.needs.contains(where: { needs.contains($0.text) }) { return false }
        let prefix = JobRequirement.origin(.host("")).text
        return !needs.contains { text in
            text.hasPrefix(prefix) && SourceOrigin.host(String(text.dropFirst(prefix.count))).isFolder(of: source)
        }
    }
}

// A folder whose files have vanished is treated like a host that does not answer. Its name is its path.
extension SourceOrigin {
    var isFolder: Bool { if case .host(let name) = self { name.utf8.first == UInt8(ascii: "/") } else { false } }

    /// Whether this is a folder and the source is below it.
    func isFolder(of source: SourceReference?) -> Bool {
        guard isFolder, case .host(let path) = self, let bytes = source?.bytes else { return false }
        return bytes.starts(with: path.utf8) && bytes.dropFirst(path.utf8.count).first == UInt8(ascii: "/")
    }
}
