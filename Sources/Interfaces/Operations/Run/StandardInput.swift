// The source "-" of a run: an image, which is saved to a file, or a list of names, which is streamed.

import ClusterModel
import Glibc
import Results
import Submission
import Synchronization
import SystemPackage
import SystemSupport

/// Standard input, whose first bytes have already been examined.
final class StandardInput: Sendable {
    /// How often cancellation is checked while nothing arrives.
    private static let pollMilliseconds: CInt = 200
    private static let pieceByteCount: Int = 256 << 10

    /// The file with the image; nil for a list, which is still on standard input.
    let image: [UInt8]?
    private let failure = Mutex<Errno?>(nil)

    /// - Parameters:
    ///   - byteLimit: of an image.
    ///   - directory: gets an image.
    init(byteLimit: () throws -> Int, directory: () throws -> [UInt8]) throws {
        var first: [UInt8] = []
        // A person who types writes a list.
        while isatty(STDIN_FILENO) != 1, first.count < ImageFormat.sniffByteCount {
            let piece: [UInt8] = try Self.read()
            if piece.isEmpty { break }
            first += piece
        }
        guard Array(first.prefix(ImageFormat.sniffByteCount)).withUnsafeBytes(ImageFormat.sniff) == nil else {
            let path = RawPath.join(try directory(), Array("standard-input".utf8))
            try Self.save(first, to: path, byteLimit: try byteLimit())
            image = path
            return
        }
        image = nil
        if !first.isEmpty, lseek(STDIN_FILENO, -first.count, SEEK_CUR) < 0 { try relay(first) }
    }

    /// Throws if the list ended because it could not be read. Call it after the list was submitted.
    func requireWhole() throws {
        if let error = failure.withLock({ $0 }) { throw Self.unreadable(error) }
    }

    private static func unreadable(_ error: Errno) -> OperationError {
        OperationError("standard input cannot be read: \(error.reason)")
    }

    /// The next bytes; none at the end.
    private static func read() throws -> [UInt8] {
        var waiting = pollfd(fd: STDIN_FILENO, events: Int16(POLLIN), revents: 0)
        repeat { try Task.checkCancellation() } while poll(&waiting, 1, pollMilliseconds) == 0
        do throws(Errno) {
            return try FileDescriptor.standardInput.readSome(upTo: pieceByteCount)
        } catch {
            throw unreadable(error)
        }
    }

    private static func save(_ first: [UInt8], to path: [UInt8], byteLimit: Int) throws {
        do {
            let file = try FileDescriptor.open(
                bytes: path, .writeOnly, options: [.create, .truncate, .noFollow], permissions: 0o600)
            defer { file.release() }
            var (piece, byteCount) = (first, first.count)
            while !piece.isEmpty {
                guard byteCount <= byteLimit else {
                    throw OperationError(
                        "the image on standard input is larger than \(HumanText.bytes(UInt64(byteLimit)))",
                        hint: "raise [limits] max_bytes, or split the file")
                }
                try file.write(all: piece)
                piece = try read()
                byteCount += piece.count
            }
        } catch {
            CPath.with(path) { _ = unlink($0) }
            guard let error = error as? Errno else { throw error }
            throw OperationError(
                "standard input cannot be saved to \(SourceReference(bytes: path).text): \(error.reason)")
        }
    }

    /// Replaces standard input, which cannot be rewound, by a socket that has `first` and then the rest.
    private func relay(_ first: [UInt8]) throws {
        var ends: [CInt] = [-1, -1]
        let rest = FileDescriptor(rawValue: fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 0))
        guard rest.rawValue >= 0,
            socketpair(AF_UNIX, CInt(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0, &ends) == 0,
            dup2(ends[0], STDIN_FILENO) >= 0
        else { throw Self.unreadable(.latest) }
        close(ends[0])
        let output = FileDescriptor(rawValue: ends[1])
        OSThread.start("standard-input") { [self] in
            do throws(Errno) {
                try output.write(all: first)
                try rest.readPieces(failure: { $0 }) { piece throws(Errno) in try output.write(all: piece) }
            } catch {
                failure.withLock { $0 = error }
            }
            output.release()
            rest.release()
        }
    }
}
