// The parsers of the HTTP API. Tests/API has the tests with real nodes.

import ClusterModel
import NIOCore
import OCRClient
import Operations
import TestHarness
import Testing

@testable import NodeWeb

@Suite(.computes) struct APIPartsTests {
    private typealias Part = (field: String, fileName: String?, bytes: [UInt8])

    /// The bytes in pieces of random sizes.
    private func pieces(of bytes: [UInt8], _ random: inout SeededGenerator) -> [[UInt8]] {
        var rest: ArraySlice<UInt8> = bytes[...]
        var pieces: [[UInt8]] = []
        while !rest.isEmpty {
            pieces.append(Array(rest.prefix(Int.random(in: 1...40, using: &random))))
            rest = rest.dropFirst(pieces[pieces.count - 1].count)
        }
        return pieces
    }

    private func parts(of pieces: [[UInt8]]) throws -> [Part] {
        var reader = try #require(try MultipartReader(contentType: #"Multipart/Form-Data; charset=x; Boundary="a;b""#))
        var parts: [Part] = []
        for piece in pieces {
            for event in try reader.events(after: piece) {
                switch event {
                case .part(let field, let fileName): parts.append((field, fileName, []))
                case .bytes(let bytes): parts[parts.count - 1].bytes += bytes
                }
            }
        }
        try reader.finish()
        return parts
    }

    @Test func `a form gives the same parts however it is split, and a truncated one is an error`() throws {
        let content: [UInt8] = Array("\r\n--a;\r\n-\r\r\n--a".utf8) + [0, 0xFF, 0x0D]
        let head: String =
            "preamble\r\n--a;b\r\ncontent-disposition: form-data; name=language\r\n\r\ndeu\r\n--a;b \r\n"
            + #"Content-Disposition: form-data; filename="C:\a; \"Grüße\".png"; name="file""#
            + "\r\nContent-Type: image/png\r\n\r\n"
        let form: [UInt8] = Array(head.utf8) + content + Array("\r\n--a;b--".utf8)
        var random = SeededGenerator(seed: 1)
        for _ in 0..<100 {
            let found: [Part] = try parts(of: pieces(of: form + Array("\r\nepilogue".utf8), &random))
            #expect(found.map(\.field) == ["language", "file"])
            #expect(found.map(\.fileName) == [nil, #"C:\a; "Grüße".png"#])
            #expect(found.map(\.bytes) == [Array("deu".utf8), content])
        }
        for count in 0..<form.count {
            #expect(throws: OperationError.self) { try parts(of: [Array(form.prefix(count))]) }
        }
    }

    @Test func `the header of a part is bounded`() throws {
        var reader = try #require(try MultipartReader(contentType: "multipart/form-data; boundary=b"))
        #expect(throws: OperationError.self) {
            try reader.events(after: "--b\r\n".utf8 + [UInt8](repeating: 65, count: 9_000))
        }
    }

    @Test func `frames arrive whole however they are split, and a long one is refused by its header`() throws {
        let frames: [TunnelFrame] = [
            .message([]), .heartbeat, .message(Array(0..<200)), .end(nil), .end(.refused("code", "why", hint: "next")),
        ]
        let bytes: [UInt8] = frames.flatMap { Array(buffer: $0.bytes) }
        var random = SeededGenerator(seed: 2)
        for _ in 0..<50 {
            var reader = TunnelReader(byteLimit: 200)
            #expect(
                try pieces(of: bytes, &random).flatMap { try reader.frames(after: ByteBuffer(bytes: $0)) } == frames)
            #expect(reader.isBetweenFrames)
        }
        var reader = TunnelReader(byteLimit: 199)
        let header = ByteBuffer(bytes: frames[2].bytes.readableBytesView.prefix(5))
        #expect(throws: OperationError.self) { try reader.frames(after: header) }
    }
}
