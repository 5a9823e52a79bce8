// The tables `[readers.NAME]`, whose names nobody knows before.

import ClusterModel

extension ConfigurationReader {
    /// Takes all readers of a document, each checked as a whole.
    mutating func applyReaders(_ value: TOMLValue) throws(ConfigurationError) {
        guard let readers = value.table else {
            throw refusal(["readers"], "readers", "is not a table", "a table for each fallback engine: [readers.NAME]")
        }
        guard readers.count <= NodeConfiguration.readerCount else {
            throw refusal(
                ["readers"], "readers", "has \(readers.count) tables", "at most \(NodeConfiguration.readerCount)")
        }
        for (name, content) in readers {
            let key = "[readers.\(Suggestion.cut(name))]"
            guard ReaderName.isValid(name) else {
                throw refusal(
                    ["readers", name], key, "is not a valid name for a fallback engine",
                    "1 to \(ReaderName.byteCount) lowercase letters, digits, '_' and '-'")
            }
            guard let table = content.table else {
                throw refusal(["readers", name], key, "is not a table", "keys below [readers.\(name)]")
            }
            configuration.draftReader = NodeConfiguration.Reader()
            let keys = ConfigurationKey.readerKeys(name)
            for (entry, value) in table { try set(entry, in: "readers.\(name)", to: value, among: keys) }
            try check(configuration.draftReader, name)
            configuration.readers[name] = configuration.draftReader
        }
        configuration.draftReader = NodeConfiguration.Reader()
    }

    /// What no single key can tell.
    private func check(_ reader: NodeConfiguration.Reader, _ name: String) throws(ConfigurationError) {
        func wrong(_ key: String, _ problem: String, _ expected: String) -> ConfigurationError {
            refusal(in: "readers.\(name)", key, problem, expected)
        }
        if !reader.command.isEmpty, !reader.url.isEmpty {
            throw wrong(
                "url", "is set together with command", "only one of them: a fallback engine is a program or an endpoint"
            )
        }
        if reader.command.isEmpty, reader.url.isEmpty, name != NodeConfiguration.installableReader {
            throw wrong("command", "is missing", "command for a program, or url for an endpoint")
        }
        if let program = reader.command.first, !program.hasPrefix("/") {
            throw wrong("command", "begins with \"\(Suggestion.cut(program))\"", "the program's absolute path first")
        }
        if !reader.url.isEmpty, reader.model.isEmpty {
            throw wrong("model", "is missing", "the model name at the endpoint")
        }
        let endpointKeys: KeyValuePairs<String, Bool> = [
            "key_file": !reader.keyFile.isEmpty, "preset": reader.preset != .none,
            "image_side": reader.imageSidePixels > 0, "answer_format": reader.answerFormat != .preset,
            "request": !reader.requestFields.isEmpty, "omit": !reader.omittedFields.isEmpty,
        ]
        if reader.url.isEmpty, let key = endpointKeys.first(where: \.value)?.key {
            throw wrong(key, "is in a table without url", "this key only for an endpoint")
        }
        for field in ["model", "messages", "stream"] {
            let expected = "fields other than model, messages and stream, which the node controls"
            if reader.requestFields[field] != nil { throw wrong("request", "has \(field)", expected) }
            if reader.omittedFields.contains(field) { throw wrong("omit", "has \(field)", expected) }
        }
        if let field = reader.omittedFields.first(where: { reader.requestFields[$0] != nil }) {
            throw wrong("omit", "has \(field), which request sets", "a field in only one of them")
        }
        if !reader.keyFile.isEmpty, reader.spendingLimit == 0 {
            throw wrong(
                "spending_limit", "is missing or 0 for an engine with an API key",
                "the dollars that this node may spend, and the engine's prices; or spending_limit = \"none\"")
        }
        if reader.dollarLimit != nil, !reader.hasPrice {
            throw wrong("spending_limit", "is in a table without a price", "price_per_page, or token prices")
        }
    }
}
