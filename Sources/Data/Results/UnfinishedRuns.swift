// The inputs of the runs that have begun to write an output folder and have not finished: `.ocr-interrupted`.
//
// Each entry has two fields, each ended by NUL: a source, and what selects among its files.
//
// Invariant: an entry goes only when a run over all its files has finished, or when its source is gone.

import ClusterModel
import SystemSupport
internal import Glibc

/// The record of one folder. Only the holder of the folder's lock may change it. Calls block.
package struct UnfinishedRuns {
    /// One argument of a run.
    package struct Input: Hashable {
        package let source: [UInt8]
        /// Empty for all files below the source; otherwise patterns, or a word for a list of other files.
        let selection: [UInt8]

        package init(_ source: [UInt8], selection: [UInt8]) {
            (self.source, self.selection) = (TreeWriter.withoutSlash(source), selection)
        }
    }

    /// The selection of a manifest or of standard input.
    package static let list: [UInt8] = Array("list".utf8)
    private static let byteLimit: Int = 64 << 20

    private let path: [UInt8]
    /// As they were when the file was read.
    private let found: [Input]

    package init(in folder: [UInt8]) throws(ExportError) {
        path = folder + "/.ocr-interrupted".utf8
        guard let bytes = FileStatus(path) == nil ? [] : CPath.contents(of: path, limit: Self.byteLimit) else {
            throw ExportError("\(SourceReference(bytes: path).text) cannot be read", hint: "delete it")
        }
        let fields: [[UInt8]] = bytes.split(separator: 0, omittingEmptySubsequences: false).map(Array.init)
        found = stride(from: 1, to: fields.count, by: 2).map { Input(fields[$0 - 1], selection: fields[$0]) }
    }

    /// Why the folder may lack documents.
    var problem: String? {
        found.first.map {
            "the run of \(SourceReference(bytes: $0.source).text) has not finished, "
                + "as \(SourceReference(bytes: path).text) records"
        }
    }

    /// Records a run that begins. No inputs restore what was found, for a run that was refused.
    package func begin(_ inputs: [Input]) throws(ExportError) { try write(found + Set(inputs).subtracting(found)) }

    /// Records that a run has finished.
    package func finish(_ inputs: [Input], isGone: (SourceReference) -> Bool) throws(ExportError) {
        let own: Set<Input> = Set(inputs)
        try write(
            found.filter { input in
                guard !own.contains(input) else { return false }
                guard !input.selection.starts(with: Self.list) else { return true }
                let ends: [Int] = input.source.indices.filter { input.source[$0] == UInt8(ascii: "/") }
                return !isGone(SourceReference(bytes: input.source))
                    && !(ends + [input.source.count]).contains {
                        own.contains(Input(Array(input.source[..<$0]), selection: []))
                    }
            })
    }

    private func write(_ inputs: [Input]) throws(ExportError) {
        guard inputs.isEmpty else {
            return try OutputFile.replace(path, with: inputs.flatMap { $0.source + [0] + $0.selection + [0] })
        }
        guard CPath.with(path, { unlink($0) }) == 0 || errno == ENOENT else {
            throw .system("\(SourceReference(bytes: path).text) cannot be removed")
        }
    }
}
