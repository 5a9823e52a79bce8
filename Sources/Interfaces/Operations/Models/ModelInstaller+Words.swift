// The word lists of `node models install handwriting`: which languages get them, and from where.

import ClusterModel
import OCR
import OCRClient
import SystemSupport
import WorkerPool

extension ModelInstaller {
    /// Further pairs cost memory and gain nothing.
    private static let pairLimit: Int = 200_000

    /// Adds lists from the folder, or else downloads those that `files` lacks.
    ///
    /// - Parameters:
    ///   - asked: empty for the installed languages, of which those without a list only get a warning.
    ///   - paths: of the files in the folder.
    func addWordLists(of asked: [String], among paths: [String], to files: inout Contents) async throws {
        let languages: [String] =
            if asked.isEmpty { await disk.run { Langdata.languages(in: workers.tessdata) } } else {
                try await self.languages(asked)
            }
        func path(of name: String) -> String? { paths.first { [name, name + ".xz"].contains(Self.name(of: $0)) } }
        var (missing, problem): ([String], OperationError?) = ([], nil)
        for language in languages {
            let names: [String] = Langdata.files(of: language)
            if path(of: names[0]) != nil {
                for name in names {
                    files[name] = nil
                    if let path = path(of: name) { files[name] = try await list(await read(path), at: path) }
                }
            } else if files[names[0]] == nil {
                // A machine that installs from a folder may have no network, and then one attempt is enough.
                for file in Langdata.downloads(of: language) where problem == nil {
                    do {
                        files[file.name] = try await list(await download(file), at: file.name)
                    } catch let error as OperationError where folder != nil && asked.isEmpty {
                        (problem, files[names[0]]) = (error, nil)
                    }
                }
                if files[names[0]] == nil { missing.append(language) }
            }
        }
        guard !missing.isEmpty else { return }
        let message: String = "no word list for \(missing.joined(separator: ", "))"
        let hint: String = "put LANGUAGE.wordlist, with the most frequent word first, in the directory of --from"
        guard asked.isEmpty else { throw OperationError("\(message) can be downloaded", hint: hint) }
        let reason: String = problem.map { " (\($0.message))" } ?? ""
        context.report(.warning("\(message)\(reason), so fewer of those handwritten words are found; \(hint)"))
    }

    /// A list as it is installed: unpacked, and cut if it has pairs.
    private func list(_ file: [UInt8], at path: String) async throws -> [UInt8] {
        try await disk.run {
            let hint: String = "a list has one word, or one pair of words, on each line"
            var bytes: [UInt8] = file
            do {
                if path.hasSuffix(".xz") { bytes = try file.withUnsafeBytes { try LineModelFiles.unpacked(xz: $0) } }
            } catch let failure as Failure {
                throw OperationError("\(path) cannot be used: \(failure.detail)", hint: hint)
            }
            if Self.name(of: path).contains(LineModelFiles.pairsSuffix) {
                let lines: [ArraySlice<UInt8>] = bytes.split(
                    separator: 0x0A, maxSplits: Self.pairLimit, omittingEmptySubsequences: false)
                if lines.count > Self.pairLimit { bytes.removeLast(lines[Self.pairLimit].count) }
            }
            guard !bytes.isEmpty, String(validating: bytes, as: UTF8.self) != nil else {
                throw OperationError("\(path) is empty, or not UTF-8 text", hint: hint)
            }
            return bytes
        }
    }
}
