// Orders the file groups of a METS file by the pixel size of a few of their images, and explains the choice. The caller reads
// the headers.
//
// Invariant: a name decides only between groups of about the same size, or between groups whose size is unknown.

package import ClusterModel
internal import Glibc

extension BookPages {
    /// What the header of an image says.
    package enum Measurement: Hashable, Sendable {
        case size(width: Int, height: Int, hasFurtherImages: Bool = false)
        /// A worker may be able to read it, such as a PDF.
        case unknownSize(reason: String)
        case notAnImage
        case unreachable(reason: String)
    }

    package typealias Measurements = [SourceReference: Measurement]

    /// What a person should know about a choice.
    package struct Remark: Hashable, Sendable {
        package let text: String
        package let isWarning: Bool
    }

    /// Images that are measured in each group.
    private static let sampleCount: Int = 3
    /// Remote images that are measured for one METS file.
    private static let remoteSampleLimit: Int = 18
    /// Images that are looked up in a batch.
    private static let witnessLimit: Int = 18
    /// Groups whose sides differ by less than this factor tie. Cropping or deskewing adds no detail.
    static let tieFactor: Double = 1.1
    /// An image with no longer side is a thumbnail.
    static let thumbnailPixels: Int = 400
    /// A page of 40 lines that is shorter has an x-height of under 10 pixels.
    private static let readablePagePixels: Int = 1_000
    /// Groups that the remarks name, for each kind of remark.
    private static let namedGroupLimit: Int = 6

    // MARK: Samples

    /// The images to measure.
    package var samples: [SourceReference] {
        var remoteCount: Int = 0
        let sized: [SourceReference] = inRounds(samples(of:)).filter {
            if !$0.isPath { remoteCount += 1 }
            return $0.isPath || remoteCount <= Self.remoteSampleLimit
        }
        guard groups.count > 1 else { return sized }
        // Any file may have more pages than the image that would replace it.
        var seen: Set<SourceReference> = Set(sized)
        let all: [Image] = groups.indices.flatMap { versions(of: $0).joined() }
        return sized + all.filter(\.isReachable).map(\.source).filter { $0.isPath && seen.insert($0).inserted }
    }

    /// Images by which to tell which groups a batch has. Empty if there is only one.
    package var witnesses: [SourceReference] {
        groups.count > 1 ? Array(inRounds(witnesses(of:)).prefix(Self.witnessLimit)) : []
    }

    /// Every group gets one image before any gets a second, so that a limit cuts off few groups.
    private func inRounds(_ images: (Int) -> [SourceReference]) -> [SourceReference] {
        let byGroup: [[SourceReference]] = groups.indices.sorted { (groups[$0].rank, $0) < (groups[$1].rank, $1) }
            .map(images)
        var seen: Set<SourceReference> = []
        return (0..<Self.sampleCount).flatMap { round in byGroup.compactMap { $0.dropFirst(round).first } }
            .filter { seen.insert($0).inserted }
    }

    private func samples(of group: Int) -> [SourceReference] {
        let common: [SourceReference] = Self.spread(over: commonPages.compactMap { pages[$0][group] })
        return common.isEmpty ? Self.spread(over: versions(of: group)) : common
    }

    private func witnesses(of group: Int) -> [SourceReference] {
        let own: [SourceReference] = samples(of: group)
        guard own.isEmpty else { return own }
        // A batch may have read images that are gone now.
        let all: [[Image]] = versions(of: group) + unwanted[group, default: []].map { [$0] }
        return Self.spread(over: all) { _ in true }
    }

    /// From the middle outwards, which avoids covers and colour targets.
    private static func spread(over pages: [[Image]], where isUsable: (Image) -> Bool = \.isReachable)
        -> [SourceReference]
    {
        let own: [[Image]] = pages.map { $0.filter(isUsable) }.filter { !$0.isEmpty }
        let count: Int = min(sampleCount, own.count)
        return (0..<count).map { index in
            let images: [Image] = own[((index + count / 2) % count + 1) * own.count / (count + 1)]
            return images[index % images.count].source
        }
    }

    func versions(of group: Int) -> [[Image]] {
        pages.compactMap { $0[group] } + loose[group, default: []].map { [$0] }
    }

    // MARK: Order

    /// What is known of a group's images.
    private struct Evidence {
        /// The smallest first. Empty if most samples failed.
        var sizes: [(width: Int, height: Int)] = []
        var failures: [Measurement] = []

        /// The geometric mean of the sides, which one fold-out or one slip changes little.
        var side: Double {
            exp(sizes.reduce(0) { $0 + log(Double($1.width) * Double($1.height)) } / Double(2 * max(1, sizes.count)))
        }

        var isUnreachable: Bool {
            sizes.isEmpty && !failures.allSatisfy { if case .unknownSize = $0 { true } else { false } }
        }
        var isThumbnail: Bool { 2 * sizes.count { max($0.width, $0.height) <= thumbnailPixels } > sizes.count }

        /// A strip, such as a spine or a line of text, needs fewer pixels than a page.
        var tooSmall: [(width: Int, height: Int)] {
            sizes.filter {
                let (long, short) = (max($0.width, $0.height), min($0.width, $0.height))
                return long <= thumbnailPixels || long < readablePagePixels && long <= 2 * short
            }
        }

        func sizeWarning(about subject: String) -> String? {
            tooSmall.first.map {
                "\(tooSmall.count) of \(sizes.count + failures.count) sampled images of \(subject) may be too small to read "
                    + "(\($0.width) × \($0.height) pixels); expect missing or wrong text"
            }
        }

        var reason: String {
            switch failures.first {
            case .unknownSize(let reason), .unreachable(let reason): reason
            case .notAnImage: "its files are not images, perhaps login pages"
            case .size, nil: "only \(remoteSampleLimit) remote images are measured"
            }
        }

        var text: String {
            sizes.isEmpty ? "size unknown" : "\(sizes[sizes.count / 2].width) × \(sizes[sizes.count / 2].height) pixels"
        }
    }

    /// Nil for a group without images.
    private func evidence(of group: Int, _ measurements: Measurements) -> Evidence? {
        var evidence = Evidence()
        let own: [SourceReference] = samples(of: group)
        if own.isEmpty {
            guard let image = versions(of: group).first?.first else { return nil }
            evidence.failures = [.unreachable(reason: "\(image.source.withoutSecrets.text) is not available here")]
        }
        for measurement in own.compactMap({ measurements[$0] }) {
            if case .size(let width, let height, _) = measurement {
                evidence.sizes.append((width, height))
            } else {
                evidence.failures.append(measurement)
            }
        }
        if evidence.failures.count > evidence.sizes.count { evidence.sizes = [] }
        evidence.sizes.sort { $0.width * $0.height < $1.width * $1.height }
        return evidence
    }

    /// The typical side of each group's images.
    func sides(_ measurements: Measurements) -> [Double] {
        groups.indices.map { evidence(of: $0, measurements)?.side ?? 1 }
    }

    /// Whether a measured file of a group has more than one image, or is a document among images.
    func mayHaveMultipageFiles(_ group: Int, _ measurements: Measurements) -> Bool {
        let hasSizes: Bool = evidence(of: group, measurements)?.sizes.isEmpty == false
        return versions(of: group).joined().contains {
            switch measurements[$0.source] {
            case .size(_, _, let hasFurtherImages): hasFurtherImages
            case .unknownSize: hasSizes
            case .notAnImage, .unreachable, nil: false
            }
        }
    }

    /// The groups that may be used, the best first.
    func ranking(by measurements: Measurements) -> [Int] {
        let known: [Evidence?] = groups.indices.map { evidence(of: $0, measurements) }
        // Measured, then unmeasured, then thumbnails. Missing masters fail their pages, where thumbnails would leave them empty.
        func tier(_ group: Int) -> Int? {
            guard let evidence = known[group] else { return nil }
            if !evidence.sizes.isEmpty { return evidence.isThumbnail ? 3 : 0 }
            guard groups[group].isDeclaredImage || groups[group].preference != nil else { return nil }
            return groups[group].isNamedThumbnail ? 4 : evidence.isUnreachable ? 2 : 1
        }
        var rest: [(group: Int, preference: Int, tier: Int, side: Double)] = groups.indices.compactMap { group in
            tier(group).map { (group, groups[group].preference ?? 0, $0, known[group]?.side ?? 1) }
        }
        let withPages = Set(rest.filter { $0.tier < 3 }.map(\.preference))
        rest.removeAll { $0.tier >= 3 && withPages.contains($0.preference) }
        rest.sort { ($0.preference, $0.tier, $1.side) < ($1.preference, $1.tier, $0.side) }
        var ranking: [Int] = []
        while let best = rest.first {
            let tied: [Int] = rest.prefix {
                ($0.preference, $0.tier) == (best.preference, best.tier) && $0.side * Self.tieFactor > best.side
            }.map(\.group)
            ranking += tied.sorted { (groups[$0].rank, $0) < (groups[$1].rank, $1) }
            rest.removeFirst(tied.count)
        }
        return ranking
    }

    /// Orders the groups, or only checks the sizes of a IIIF manifest. Throws if no group has images, or if pages would be lost.
    ///
    /// - Parameters:
    ///   - measurements: of `samples`.
    ///   - held: the `witnesses` that the batch has already. Their groups are kept, or every page would be there twice.
    package mutating func choose(by measurements: Measurements, held: Set<SourceReference> = [])
        throws(SubmissionError) -> [Remark]
    {
        guard hasFileGroups else {
            let warning: String? = evidence(of: 0, measurements)?.sizeWarning(about: "the manifest")
            return [warning, unreadWarning].compactMap(\.self).map { Remark(text: "\(name): \($0)", isWarning: true) }
        }
        order = ranking(by: measurements)
        try requireImages()
        let best: Int? = used(in: selection).first
        let earlier: [Int] = groups.indices.filter { !held.isDisjoint(with: witnesses(of: $0)) }
        if groups.allSatisfy({ $0.preference == nil }) {
            order = order.filter(earlier.contains) + order.filter { !earlier.contains($0) }
        }
        let first: Int? = used(in: selection).first
        let assumptions: [String] = try addFurtherPages(measurements)
        let selection: [SelectedPage] = selection
        var warnings: [String] = warnings(about: selection, measurements) + assumptions
        let taken: [Int] = used(in: selection)
        let sources = Set(selection.flatMap { $0?.images ?? [] }.map(\.source))
        let replaced: [Int] = earlier.filter { !taken.contains($0) && sources.isDisjoint(with: witnesses(of: $0)) }
        if !replaced.isEmpty {
            warnings.append(
                "the batch already has these pages from the file group \(names(replaced)), and now has them twice; "
                    + "export --join takes each once")
        }
        if let best, let first, best != first {
            warnings.append(
                "the file group \(names([first])) is kept, because the batch already has its images; "
                    + "a new batch would take \(names([best]))")
        }
        return [Remark(text: "\(name): \(summary(of: selection, measurements))", isWarning: false)]
            + warnings.map { Remark(text: "\(name): \($0)", isWarning: true) }
    }

    /// Throws if the selection is empty.
    func requireImages() throws(SubmissionError) {
        guard !selection.contains(where: { $0 != nil }) else { return }
        throw SubmissionError("the manifest \(name) names no image", hint: "pass the manifest of a single volume")
    }

    // MARK: Remarks

    func names(_ numbers: [Int], _ suffix: (Int) -> String = { _ in "" }) -> String {
        let more: Int = numbers.count - Self.namedGroupLimit
        return numbers.prefix(Self.namedGroupLimit).map { groups[$0].name + suffix($0) }.joined(separator: ", ")
            + (more > 0 ? " and \(more) more" : "")
    }

    private func summary(of selection: [SelectedPage], _ measurements: Measurements) -> String {
        let (taken, counts) = (used(in: selection), Self.pageCounts(selection))
        func size(_ group: Int) -> String { " (\(evidence(of: group, measurements)?.text ?? ""))" }
        let others: [Int] = groups.indices.filter {
            guard counts[$0] == nil, let evidence = evidence(of: $0, measurements) else { return false }
            return groups[$0].isDeclaredImage || !evidence.sizes.isEmpty
        }
        return "taking the file group "
            + names(taken) { size($0) + " for \(counts[$0] ?? 0) page\(counts[$0] == 1 ? "" : "s")" }
            + (others.isEmpty ? "" : "; not \(names(others, size))")
            + (documentCount == 0 ? "" : "; PDFs and archives are not read: \(documentCount)")
    }

    private func warnings(about selection: [SelectedPage], _ measurements: Measurements) -> [String] {
        let (taken, counts) = (used(in: selection), Self.pageCounts(selection))
        let versions: [Int] = taken.filter { !groups[$0].isAdded }
        guard let first = versions.first else { return [] }
        var warnings: [String] = []
        for group in taken + groups.indices.filter({ counts[$0] == nil }) {
            guard let evidence = evidence(of: group, measurements) else { continue }
            let (subject, isTaken) = ("the file group \(groups[group].name)", counts[group] != nil)
            let sampled: String = "of \(evidence.sizes.count + evidence.failures.count) sampled images of \(subject)"
            if evidence.sizes.isEmpty {
                let isOtherFile: Bool = !groups[group].isDeclaredImage && evidence.failures.contains(.notAnImage)
                if isOtherFile, !isTaken {
                    if loose[group] != nil {
                        warnings.append(
                            "\(subject) is not read, because its files are no images and belong to no page; "
                                + "submit them separately if they have further pages")
                    }
                    continue
                }
                warnings.append(
                    "\(subject) cannot be \(evidence.isUnreachable ? "reached" : "measured") (\(evidence.reason)), "
                        + (isTaken ? "and is taken unmeasured" : "so another is taken (--file-group)"))
            } else if isTaken, !evidence.failures.isEmpty {
                warnings.append("\(evidence.failures.count) \(sampled) cannot be measured (\(evidence.reason))")
            }
            if isTaken, let warning = evidence.sizeWarning(about: subject) { warnings.append(warning) }
        }
        if warnings.count > Self.namedGroupLimit {
            warnings[Self.namedGroupLimit...] = [
                "\(warnings.count - Self.namedGroupLimit) more warnings about file groups"
            ]
        }
        let otherCount: Int = versions.dropFirst().reduce(0) { $0 + (counts[$1] ?? 0) }
        if otherCount > 0 {
            warnings.append(
                "pages that take an image of another group, because \(groups[first].name) lacks them: \(otherCount)")
        }
        return warnings + structureWarnings(about: selection)
    }

    private var unreadWarning: String? {
        unreadParts.first.map {
            "parts that are not read, because no page has them as its image: \(unreadParts.count), such as "
                + "\(SourceReference(bytes: Array($0.utf8)).withoutSecrets.text); submit them separately if they have further pages"
        }
    }

    /// Reports what the structure map does not account for.
    private func structureWarnings(about selection: [SelectedPage]) -> [String] {
        var warnings: [String] = unreadWarning.map { [$0] } ?? []
        if let orderProblem { warnings.append("pages may be out of order: \(orderProblem)") }
        if mixedFileCount > 0 {
            warnings.append(
                "files with several locations: \(mixedFileCount); only the first that exists is measured and read, "
                    + "so list the largest first")
        }
        if linkCount > 0 {
            warnings.append(
                "divisions that fail because they link to a PDF, an archive or a METS file instead of an image: "
                    + "\(linkCount); submit those files separately")
        }
        let taken: [Image] = selection.flatMap { $0?.images ?? [] }
        let sources: Set<SourceReference> = Set(taken.map(\.source))
        let sequenced: Set<SourceReference> = Set(sequences.joined().map(\.source))
        let crowdedCount: Int = divisions.count { own in
            let read: [(group: Int, image: Image)] = own.filter {
                sources.contains($0.image.source) && !sequenced.contains($0.image.source)
            }
            return Set(read.map(\.image.source)).count > Set(read.map(\.group)).count
        }
        if crowdedCount > 0 {
            warnings.append(
                "divisions with several images of one file group: \(crowdedCount); all are read, so copies repeat their text"
            )
        }
        let skipped: [Image] =
            divisions.filter { own in !own.contains { sources.contains($0.image.source) } }
            .compactMap { own in own.first { order.contains($0.group) }?.image }
            + sequences.filter { $0.contains { sources.contains($0.source) } }.joined().filter {
                !sources.contains($0.source)
            }
        if let first = skipped.first {
            warnings.append(
                "divisions that count as copies or details of another, and are not read: \(skipped.count), such as "
                    + "\(first.source.withoutSecrets.text); submit them separately if they have further pages")
        }
        // Even thumbnails show that a page exists.
        let fuller: [Int] = groups.indices.filter {
            !order.contains($0) && groups[$0].isDeclaredImage && loose[$0] != nil
                && versions(of: $0).count > taken.count
        }
        if !fuller.isEmpty {
            warnings.append("pages may be missing: the file group \(names(fuller)) has more images than are taken")
        }
        let count: Int = taken.count { $0.position == .max }
        if count > 0,
            (pages + [loose, unwanted]).contains(where: { $0.values.joined().contains { $0.position < .max } })
        {
            warnings.append(
                "pages may be out of order: images that come last, because no page of a structure map has them: "
                    + "\(count)")
        }
        return warnings
    }
}
