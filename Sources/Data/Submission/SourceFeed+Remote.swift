// Sources that are in stores and on web servers.

package import ClusterModel

extension SourceFeed {
    /// Why a URL cannot be submitted, nil when it can.
    static func complaint(aboutURL source: SourceReference) -> String? {
        switch source.remoteScheme {
        case .s3, .gs:
            let rest = source.bytes.dropFirst(RemoteScheme.s3.prefix.utf8.count)
            return rest.first == RawPath.slash ? "no bucket: expected s3://bucket/prefix" : nil
        case .http, .https:
            let rest = source.bytes.dropFirst(source.remoteScheme?.prefix.utf8.count ?? 0)
            return rest.first == RawPath.slash ? "no host: expected http://host/path" : nil
        case nil:
            let scheme: ArraySlice<UInt8> = source.bytes.prefix { $0 != UInt8(ascii: ":") }
            guard source.bytes[scheme.endIndex...].starts(with: "://".utf8) else { return nil }
            let name: String = String(decoding: scheme, as: UTF8.self).lowercased()
            return foreignSchemes[name].map { "\(name):// is not supported; \($0)" }
        }
    }

    /// What to do about the URLs that other programs take.
    private static let foreignSchemes: [String: String] = {
        let azure: String = "list the blobs as https:// URLs with a SAS token, and pass the list with --manifest"
        let mount: String = "mount or download the files"
        return [
            "s3a": "write s3://", "s3n": "write s3://", "gcs": "write gs://", "az": azure, "azure": azure,
            "abfs": azure, "abfss": azure, "wasb": azure, "wasbs": azure, "ftp": mount, "sftp": mount, "smb": mount,
            "hdfs": mount, "nfs": mount,
        ]
    }()

    /// A URL of a web server as it is written: one of a list in Latin-1 has bytes that are no text, and would be shown as a file.
    static func written(_ source: SourceReference) -> SourceReference {
        guard !source.isInBucket, String(validating: source.bytes, as: UTF8.self) == nil else { return source }
        return SourceReference(
            bytes: source.bytes.flatMap {
                $0 < 0x80 ? [$0] : Array(PercentEncoding.encode([$0], keepsSlash: true).utf8)
            })
    }

    /// Passes one object or file to `body` without accessing it.
    func giveRemote(_ given: SourceReference, language: String?, priority: Int?, _ body: (FeedItem) -> Bool) -> Bool {
        let source = Self.written(given)
        func fail(_ reason: String) -> Bool {
            body(.failed(source: source.withoutSecrets, Failure(.objectMissing, reason)))
        }
        if let complaint = Self.complaint(aboutURL: source) { return fail(complaint) }
        guard source.bytes.count <= Limits.sourceByteCount else {
            return fail("longer than \(Limits.sourceByteCount) bytes")
        }
        if source.bytes.contains(0) { return fail("a name cannot contain a NUL byte") }
        if source.isInBucket {
            let key = source.bytes.dropFirst(RemoteScheme.s3.prefix.utf8.count).drop { $0 != RawPath.slash }.dropFirst()
            if key.isEmpty || key.last == RawPath.slash {
                return fail("has no object key; pass the prefix as a SOURCE to submit everything under it")
            }
        }
        return body(.entry(entry(source.bytes, nil, language: language, priority: priority)))
    }

    /// Gives out the objects below prefixes. One that is named as it is is taken whatever its name ends with; of the others,
    /// those that are named like images or begin like one.
    /// - Returns: false if `body` ended it.
    func list(_ prefixes: [SourceReference], _ body: (FeedItem) -> Bool) throws(SubmissionError) -> Bool {
        var goesOn = true
        var hasObjects = prefixes.map { _ in false }
        var archivedCount: Int = 0
        try remotes.list(prefixes) { object, index in
            hasObjects[index] = true
            let prefix: SourceReference = prefixes[index]
            guard let item = Self.item(for: object, below: prefix, rules: rules, filter: filter) else { return true }
            if case .entry = item, item.unidentified == nil, object.storageClass.isArchived { archivedCount += 1 }
            goesOn = body(item)
            return goesOn
        }
        guard goesOn else { return false }
        let archived: String =
            "objects in Glacier or Deep Archive: \(archivedCount); they fail unless they were restored"
        guard archivedCount == 0 || body(.note(archived)) else { return false }
        for (prefix, found) in zip(prefixes, hasObjects) where !found {
            guard body(Self.item(forEmptyPrefix: prefix)) else { return false }
        }
        return true
    }

    /// What a listed object is to a submission of `prefix`; nil for the marker that consoles create for a folder.
    package static func item(
        for object: RemoteObject, below prefix: SourceReference, rules: LanguageRules,
        filter: SourceFilter = SourceFilter()
    ) -> FeedItem? {
        let bytes = object.source.bytes
        if bytes.last == RawPath.slash { return nil }
        // The folders that were named are wanted, whatever they are called.
        let rest: ArraySlice<UInt8> = bytes.dropFirst(prefix.bytes.count)
        if !rest.isEmpty, SideFile.kind(inKey: rest) != nil || SideFile.kind(RawPath.name(of: bytes)) != nil {
            return .skipped(source: object.source, reason: SkipReason.sideFile)
        }
        let item: FeedItem = item(
            object.source, object.fingerprint, object.storageClass,
            isNamed: rest.isEmpty || filter.names(object.source),
            rules: rules)
        // Whoever names `1.png` does not mean `1.png.bak`.
        if item.unidentified != nil, !rest.contains(RawPath.slash), ImageFormat.hasExtension(prefix.bytes) {
            return .skipped(source: object.source, reason: SkipReason.noImageName)
        }
        return filter.applied(to: item)
    }

    /// - Parameter isNamed: whether the object is wanted whatever it is.
    static func item(
        _ source: SourceReference, _ fingerprint: SourceFingerprint?, _ storageClass: StorageClass?, isNamed: Bool,
        rules: LanguageRules
    ) -> FeedItem {
        let bytes: [UInt8] = source.bytes
        var entry = SourceEntry(
            source: source, language: rules.language(for: bytes), priority: nil, fingerprint: fingerprint,
            storageClass: storageClass)
        entry.isUnidentified = !isNamed && !ImageFormat.hasExtension(RawPath.name(of: bytes))
        guard entry.isUnidentified, fingerprint?.byteCount == 0 || SkipReason.isNamedLikeText(bytes) else {
            return .entry(entry)
        }
        return .skipped(source: source, reason: SkipReason.noImageName)
    }

    /// The failure of a prefix whose listing has no objects.
    package static func item(forEmptyPrefix prefix: SourceReference) -> FeedItem {
        let hint: String = prefix.bytes.contains(UInt8(ascii: "*")) ? "; patterns belong in --include" : ""
        return .failed(source: prefix, Failure(.objectMissing, "no object has this prefix" + hint))
    }

    /// Gives out the objects of an inventory, data file by data file.
    func read(_ inventory: Inventory, _ body: (FeedItem) -> Bool) throws(SubmissionError) {
        for file in inventory.files {
            let name = file.text
            var source = try remotes.bytes(of: file)
            if file.bytes.suffix(3).elementsEqual(".gz".utf8) { source = try .gunzip(source, name: name) }
            var reader = CSVReader(source)
            while let (row, line) = try reader.next() {
                let item: FeedItem? = inventory.item(
                    row, location: "\(name) line \(line)", rules: rules, filter: filter)
                if let item, !body(item) { return }
            }
        }
    }
}
