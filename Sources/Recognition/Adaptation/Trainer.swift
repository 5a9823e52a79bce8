// Fine-tunes a model with Tesseract's lstmtraining.

import SystemPackage
import SystemSupport

/// Runs lstmtraining in its folder. Calls block, and throw `TrainingError` or `Errno`.
package struct Trainer: Sendable {
    /// The share of the samples after which each stage ends, and its learning rate. lstmtraining has no decay of its own, and
    /// at a constant rate the last few samples would weigh too much.
    private static let stages: [(end: Double, rate: Double)] = [(0.7, 0.001), (1, 0.0006)]
    /// lstmtraining skips a sample that it cannot use with a message, and would do so forever if it can use none.
    private static let logByteLimit: Int = 4 << 20

    private let launch: TrainerLaunch

    package init(_ launch: TrainerLaunch) { self.launch = launch }

    /// Returns an integer model, which the fast engine runs.
    ///
    /// - Parameter progress: told how many samples are done.
    package func train(_ base: TrainedData, on set: TrainingSet, progress: (Int) -> Void) throws -> TrainedData {
        var (network, done): (String, Int) = ("base.lstm", 0)
        try write(base.bytes, as: "base.traineddata")
        try write(base.trainableNetwork(), as: network)
        try write(Array("samples.lstmf\n".utf8), as: "list")
        for (index, stage) in Self.stages.enumerated() {
            let range: Range<Int> = done..<Int(stage.end * Double(set.count))
            // Zero iterations mean no limit.
            guard !range.isEmpty else { continue }
            try write(set.file(of: range), as: "samples.lstmf")
            try run([
                "--continue_from", network, "--model_output", "stage\(index)", "--train_listfile", "list",
                "--max_iterations", "\(range.count)", "--reset_learning_rate", "--learning_rate", "\(stage.rate)",
                "--target_error_rate", "-1",
            ]) { progress(done + min(max($0, 0), range.count)) }
            (network, done) = ("stage\(index)_checkpoint", range.upperBound)
        }
        try write(base.network(movedBy: set.recipe.keptChange, towards: model(of: network)), as: "mixed.lstm")
        return try model(of: "mixed.lstm")
    }

    /// The integer model of a checkpoint or network.
    private func model(of network: String) throws -> TrainedData {
        let name: String = network + ".traineddata"
        try run(["--continue_from", network, "--model_output", name, "--stop_training", "--convert_to_int"]) { _ in }
        return try TrainedData(Files.read("\(launch.folder)/\(name)", upTo: TrainedData.byteLimit))
    }

    private func write(_ bytes: [UInt8], as name: String) throws(Errno) {
        try AtomicFile.replace("\(launch.folder)/\(name)", with: bytes, synchronises: false)
    }

    private func run(_ arguments: [String], progress: (Int) -> Void) throws {
        var launch: TrainerLaunch = launch
        launch.arguments += ["--traineddata", "base.traineddata"] + arguments
        let pipe = try SpawnedProcess.pipe()
        defer { pipe.read.release() }
        let process: SpawnedProcess = try pipe.write.closeAfter { try launch.start(log: pipe.write) }
        var log: [UInt8] = []
        while let piece = try? pipe.read.readSome(upTo: 1 << 16), !piece.isEmpty {
            log += piece
            if log.count > Self.logByteLimit { process.killAll() }
            // "At iteration 93/100/100, …": the samples that had errors, that were trained on, and that were read.
            for line in piece.split(separator: 0x0A) where line.starts(with: "At iteration".utf8) {
                let field: ArraySlice<UInt8> = line.split(separator: UInt8(ascii: "/")).dropFirst().first ?? []
                if let count = Int(String(decoding: field, as: UTF8.self)) { progress(count) }
            }
        }
        let status: Int32 = process.wait()
        guard status == 0 else {
            let lines: [String] = log.suffix(400).split(separator: 0x0A).suffix(2).map {
                String(decoding: $0, as: UTF8.self)
            }
            throw TrainingError(text: (["lstmtraining exited with status \(status)"] + lines).joined(separator: "; "))
        }
    }
}
