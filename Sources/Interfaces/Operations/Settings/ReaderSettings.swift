// The fallback engines of this machine: those in cluster.conf, and the one that `node readers install` has set up.

import ClusterConfiguration
import Glibc
import NodeSupport
import ObjectStorage
import Readers

package enum ReaderSettings {
    /// Pages at an endpoint at the same time where nobody says how many.
    private static let endpointCount = 8

    /// In the order of their names.
    ///
    /// - Parameters:
    ///   - slots: worker processes, which need memory, too.
    ///   - share: what of the machine is there.
    package static func definitions(
        _ configuration: NodeConfiguration, dataDirectory: String, slots: Int, share: MachineShare
    ) -> [ReaderDefinition] {
        let paddle = PaddleInstallation(dataDirectory: dataDirectory)
        var settings = configuration.readers
        if paddle.isInstalled, settings[PaddleInstallation.name] == nil {
            settings[PaddleInstallation.name] = NodeConfiguration.Reader()
        }
        let programs = settings.values.count { $0.url.isEmpty }
        return settings.sorted { $0.key < $1.key }.compactMap { name, reader in
            guard var definition = definition(name, reader, paddle, niceness: configuration.worker.nice) else {
                return nil
            }
            definition.languages = Set(reader.languages)
            if reader.languages.isEmpty, reader.url.isEmpty, reader.command.isEmpty {
                definition.languages = PaddleInstallation.languages
            }
            definition.pageTimeout = reader.pageTimeout
            definition.price = ReaderPrice(
                page: reader.pagePrice, inputMillion: reader.inputPrice, outputMillion: reader.outputPrice)
            definition.spendingLimit = reader.dollarLimit
            if reader.parallelCount > 0 {
                definition.parallelCount = reader.parallelCount
            } else if !reader.url.isEmpty {
                definition.parallelCount = endpointCount
            } else {
                definition.parallelCount = min(
                    slots, fitting(reader.memoryByteCount * programs, beside: slots, share.memoryByteCount))
            }
            return definition
        }
    }

    /// Nil for the installable reader where it is not installed.
    private static func definition(
        _ name: String, _ reader: NodeConfiguration.Reader, _ paddle: PaddleInstallation, niceness: Int
    ) -> ReaderDefinition? {
        if !reader.url.isEmpty {
            var endpoint = ReaderEndpoint(url: reader.url, model: reader.model)
            endpoint.keyFile = reader.keyFile.isEmpty ? nil : DataDirectories.absolute(reader.keyFile)
            endpoint.dialect = dialect(reader)
            return ReaderDefinition(name: name, access: .endpoint(endpoint))
        }
        guard var command = reader.command.isEmpty ? paddle.command : ReaderCommand(arguments: reader.command) else {
            return nil
        }
        command.readable += reader.readable.map { DataDirectories.absolute($0) }
        command.isConfined = reader.sandbox == .on
        command.memoryByteCount = reader.memoryByteCount
        command.niceness = niceness
        return ReaderDefinition(name: name, access: .command(command))
    }

    /// An endpoint's preset, overridden by the keys that its table sets.
    static func dialect(_ reader: NodeConfiguration.Reader) -> ChatDialect {
        var dialect: ChatDialect =
            switch reader.preset {
            case .none: .standard
            case .olmOCR: .olmOCR
            case .paddleOCRVL: .paddleOCRVL
            case .dotsOCR: .dotsOCR
            case .deepSeekOCR: .deepSeekOCR
            case .openAI: .openAI
            case .gemini: .gemini
            }
        if !reader.prompt.isEmpty {
            dialect.prompt = reader.prompt
            dialect.publisherPromptSource = nil
        }
        if reader.answerTokenCount > 0 { dialect.answerTokenCount = reader.answerTokenCount }
        if reader.imageSidePixels > 0 { dialect.imageSidePixels = reader.imageSidePixels }
        switch reader.answerFormat {
        case .preset: break
        case .text: dialect.answerFormat = .text
        case .markdown: dialect.answerFormat = .markdown
        case .layout: dialect.answerFormat = .layout
        }
        dialect.fields.merge(reader.requestFields) { $1 }
        dialect.omittedFields = Set(reader.omittedFields)
        return dialect
    }

    /// Processes for which there is memory beside the workers; 0 where there is none for one.
    private static func fitting(_ byteCount: Int, beside slots: Int, _ memory: Int?) -> Int {
        guard let memory else { return 1 }
        return max(memory - slots * MachineShare.workerByteCount, 0) / max(byteCount, 1)
    }

    /// How endpoints are reached.
    package static func conditions(_ environment: [String: String]) -> EndpointConditions {
        var conditions = EndpointConditions()
        conditions.proxies = ProxySettings(environment: environment)
        return conditions
    }
}

extension ReaderDefinition {
    /// Describes where the fallback engine runs: "program /opt/read", or "model qwen at http://127.0.0.1:8000/v1".
    package var location: String {
        switch access {
        case .command(let command): "program \(command.arguments.first ?? "")"
        case .endpoint(let endpoint): "model \(endpoint.model) at \(endpoint.url)"
        }
    }
}

extension OperationContext {
    /// The fallback engines of this machine, beside so many worker processes. Blocks.
    package func readers(_ configuration: NodeConfiguration, slots: Int) throws -> [ReaderDefinition] {
        ReaderSettings.definitions(
            configuration, dataDirectory: try absoluteDataDirectory(), slots: slots, share: .current())
    }

    /// A fallback engine outside a node. If it is a program, it may read the file or folder `readable`.
    func engine(_ reader: ReaderDefinition, readable: String) -> FallbackEngine {
        var definition: ReaderDefinition = reader
        if case .command(var command) = definition.access {
            command.readable.append(readable)
            definition.access = .command(command)
        }
        return FallbackEngine(definition, directory: nil, conditions: ReaderSettings.conditions(environment))
    }
}
