// What a new IIIF manifest keeps of the one that its sources came from, which may be of version 2.

import ClusterModel
internal import FoundationEssentials

/// The rights, the description and the image services of a manifest, as version 3 writes them, and without secrets.
package struct IIIFOrigin: Sendable {
    package struct Canvas: Sendable {
        let description: [(String, JSONValue)]
        let size: (width: Int, height: Int)?
        var services: [JSONValue] = []
    }

    let description: [(String, JSONValue)]
    let sources: Set<SourceReference>
    /// By the URLs of their images and of those images' services.
    private var canvases: [String: Canvas] = [:]

    /// Nil unless the document is JSON.
    ///
    /// - Parameter sources: those that it names.
    package init?(_ document: [UInt8], sources: Set<SourceReference>) {
        guard let manifest = (try? JSONDecoder().decode(JSONValue.self, from: Data(document)))?.withoutSecrets else {
            return nil
        }
        (description, self.sources) = (Self.description(of: manifest), sources)
        for own in manifest.all("items") + manifest.all("sequences").flatMap({ $0.all("canvases") }) {
            let sides: [Int] = ["width", "height"].compactMap { own[$0].flatMap { Int($0.plainText) } }.filter {
                $0 > 0
            }
            var canvas = Canvas(
                description: Self.description(of: own), size: sides.count == 2 ? (sides[0], sides[1]) : nil)
            for image in own.descendants {
                canvas.services = image.all("service").compactMap(Self.service)
                for id in ([image] + canvas.services).compactMap(\.id) where canvases[id] == nil {
                    canvases[id] = canvas
                }
            }
        }
    }

    /// The members that `StoredPage.terms` stand for.
    static func description(ofTerms terms: String) -> [(String, JSONValue)] {
        (try? JSONDecoder().decode(JSONValue.self, from: Data(terms.utf8))).map { description(of: $0.withoutSecrets) }
            ?? []
    }

    func canvas(of source: SourceReference) -> Canvas? {
        canvases[source.text] ?? Self.serviceID(ofImage: source.text).flatMap { canvases[$0] }
    }

    /// The service that the URL of a whole image belongs to, if it has the form of the Image API.
    package static func service(ofImage url: String) -> JSONValue? {
        guard let id = serviceID(ofImage: url) else { return nil }
        if url.contains("/full/max/0/") { return .resource(id, "ImageService3", [("profile", .text("level0"))]) }
        let version: Int = url.hasSuffix("/native.jpg") ? 1 : 2
        let profile: JSONValue = .text("http://iiif.io/api/image/\(version)/level0.json")
        return .object([("@id", .text(id)), ("@type", .text("ImageService\(version)")), ("profile", profile)])
    }

    private static func serviceID(ofImage url: String) -> String? {
        let parts: [Substring] = url.split(separator: "/", omittingEmptySubsequences: false)
        guard url.hasPrefix("http"), parts.count > 7, ["default.jpg", "native.jpg"].contains(parts[parts.count - 1]),
            ["full/max/0", "full/full/0"].contains(parts.suffix(4).dropLast().joined(separator: "/"))
        else { return nil }
        return parts.dropLast(4).joined(separator: "/")
    }

    /// Version 3 wants a type and a single profile of an older service.
    private static func service(_ given: JSONValue) -> JSONValue? {
        guard case .object(let members) = given, var id = given.id else { return nil }
        if id.hasSuffix("/info.json") { id.removeLast("/info.json".count) }
        while id.hasSuffix("/") { id.removeLast() }
        let rest = members.filter { !["@context", "id", "@id", "type", "@type", "profile"].contains($0.0) }
        let profile: [(String, JSONValue)] = given.all("profile").prefix(1).map { ("profile", .text($0.plainText)) }
        if let type = given["type"] { return .resource(id, type.plainText, profile + rest) }
        let type: JSONValue =
            given["@type"] ?? .text(given.line.contains("image/2") ? "ImageService2" : "ImageService1")
        return .object([("@id", .text(id)), ("@type", type)] + profile + rest)
    }

    private static func description(of node: JSONValue) -> [(String, JSONValue)] {
        func pair(_ label: JSONValue, _ value: JSONValue) -> JSONValue {
            .object([("label", languageMap(label)), ("value", languageMap(value))])
        }
        var metadata: [JSONValue] = node.all("metadata").map {
            pair($0["label"] ?? .text(""), $0["value"] ?? .text(""))
        }
        var rights: JSONValue?
        for licence in (node.all("rights") + node.all("license")).map({ $0.id ?? $0.plainText }) {
            // Version 3 takes one URI of these two vocabularies.
            let uri: String = licence.replacing("https://", with: "http://", maxReplacements: 1)
            if rights == nil,
                ["http://creativecommons.org/", "http://rightsstatements.org/"].contains(where: uri.hasPrefix)
            {
                rights = .text(uri)
            } else {
                metadata.append(pair(.text("License"), .text(licence)))
            }
        }
        let logos: [JSONValue] = node.all("logo").map { logo in
            let id: String = logo.id ?? logo.plainText
            let label: JSONValue = languageMap(node["attribution"] ?? .text("Provider"))
            return .resource(
                id + "#provider", "Agent", [("label", label), ("logo", .array([.resource(id, "Image", [])]))])
        }
        let members: KeyValuePairs<String, JSONValue?> = [
            "label": node["label"].map(languageMap),
            "summary": (node["summary"] ?? node["description"]).map(languageMap),
            "metadata": metadata.isEmpty ? nil : .array(metadata), "rights": rights,
            "requiredStatement": node["requiredStatement"]
                ?? node["attribution"].map { pair(.text("Attribution"), $0) },
            "provider": node["provider"] ?? (logos.isEmpty ? nil : .array(logos)), "homepage": node["homepage"],
            "behavior": node["behavior"], "viewingDirection": node["viewingDirection"], "services": node["services"],
        ]
        return members.compactMap { name, value in value.map { (name, $0) } }
    }

    private static func languageMap(_ given: JSONValue) -> JSONValue {
        if case .object = given, given["@value"] == nil { return given }
        let byLanguage = Dictionary(grouping: given.elements) { $0["@language"]?.plainText ?? "none" }
        return .object(
            byLanguage.sorted { $0.key < $1.key }.map { ($0, .array($1.map { .text(($0["@value"] ?? $0).plainText) })) }
        )
    }
}

extension JSONValue {
    fileprivate var id: String? { (self["id"] ?? self["@id"])?.plainText }

    /// What lies on a canvas, down to its images.
    fileprivate var descendants: [JSONValue] {
        ["items", "images", "body", "resource", "default", "item", "source", "full"].flatMap(all).flatMap {
            [$0] + $0.descendants
        }
    }

    /// Also without its null members.
    fileprivate var withoutSecrets: JSONValue {
        switch self {
        case .text(let text) where text.hasPrefix("http") && !text.contains(" "):
            .text(SourceReference(bytes: Array(text.utf8)).withoutSecrets.text)
        case .array(let items): .array(items.map(\.withoutSecrets))
        case .object(let members):
            .object(members.compactMap { if case .null = $1 { nil } else { ($0, $1.withoutSecrets) } })
        default: self
        }
    }
}
