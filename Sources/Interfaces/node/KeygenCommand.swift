// `node keygen`: makes the key that admits a node to a cluster.

import ArgumentParser
import ClusterConfiguration
import ClusterModel
import Operations
import SystemPackage
import SystemSupport
import Wire

struct KeygenCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "keygen", abstract: "Generate a cluster key.", discussion: "Example: node keygen cluster.key")

    @Argument(help: "The file to write; it must not exist.") var file = "cluster.key"

    func run() async throws {
        let key = ClusterKey.random()
        do throws(Errno) {
            try Files.createSecret(file, key.text + "\n")
        } catch {
            let reason = error == .fileExists ? "it already exists" : error.description
            throw OperationError(
                "\(file) was not written: \(reason)", hint: "choose another file name",
                kind: error == .fileExists ? .refused : .failed)
        }
        if isForService { try DataDirectories.give(file, toOwnerOf: DataDirectories.serviceDirectory) }
        print("wrote \(file) (key \(key.digest)); copy it to every machine in the cluster and keep it secret")
    }

    /// Whether the file is in one of the service's directories, or is the key that its configuration names.
    private var isForService: Bool {
        guard let service = SystemService() else { return false }
        let folder = FilePath(DataDirectories.absolute(file)).removingLastComponent().string
        let configuration = try? NodeConfiguration.load(path: SystemService.configurationDirectory + "/cluster.conf")
        return [service.directory, SystemService.configurationDirectory].contains { DataDirectories.isSame($0, folder) }
            || DataDirectories.isSame(configuration?.cluster.keyFile ?? "", file)
    }
}
