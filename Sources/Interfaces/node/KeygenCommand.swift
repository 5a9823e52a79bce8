// `node keygen`: makes the key that admits a node to a cluster.

import ArgumentParser
import Glibc
import SystemPackage
import SystemSupport
import Wire

struct KeygenCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "keygen", abstract: "Generate a cluster key.", discussion: "Example: node keygen cluster.key")

    @Argument(help: "The file to write; it must not exist.") var file = "cluster.key"

    func run() throws {
        let key = ClusterKey.random()
        do throws(Errno) {
            try Files.createSecret(file, key.text + "\n")
        } catch {
            let reason = error == .fileExists ? "it already exists" : error.description
            StartCommand.complain("\(file) was not written: \(reason)", hint: "choose another file name")
            throw ExitCode(error == .fileExists ? 3 : 1)
        }
        print("wrote \(file) (key \(key.digest)); copy it to every machine in the cluster and keep it secret")
    }
}
