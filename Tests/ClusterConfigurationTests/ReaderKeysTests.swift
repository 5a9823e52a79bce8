// `[readers.NAME]`: tables whose names an operator chooses.

import ClusterModel
import ClusterConfiguration
import Foundation
import TestHarness
import Testing

@Suite(.computes) struct ReaderKeysTests {
    private static let endpoint = "[readers.a]\nurl = \"http://h/v1\"\nmodel = \"m\"\n"
    private static let program = "[readers.a]\ncommand = [\"/r\"]\n"

    private static func parse(_ text: String) throws(ConfigurationError) -> NodeConfiguration {
        try NodeConfiguration.parse(bytes: Array(text.utf8), path: "x")
    }

    private static func complaint(_ text: String) -> String? {
        do throws(ConfigurationError) {
            _ = try parse(text)
            return nil
        } catch {
            return error.message
        }
    }

    @Test func `the example has every key of a reader with its default, in order`() throws {
        let root = URL(filePath: Checkout.root)
        let example = try String(contentsOf: root.appending(path: "cluster.conf.example"), encoding: .utf8)
        let documented = example.split(separator: "\n").filter { $0.contains(#/^#   [a-z_]+ = /#) }.map {
            String($0.dropFirst(4))
        }
        #expect(
            documented == ConfigurationKey.readerKeys("NAME").map { "\($0.name) = \($0.text(of: NodeConfiguration()))" }
        )
    }

    @Test func `reads an endpoint, a program and settings of the installed reader`() throws {
        let readers = try Self.parse(
            """
            [readers.qwen]
            url = "http://127.0.0.1:8000/v1"
            model = "Qwen/Qwen3-VL-8B"
            parallel = 32
            price_per_page = 0.002
            spending_limit = 50
            [readers.own]
            command = ["/opt/own/read", "--fast"]
            sandbox = "off"
            [readers.paddle]
            parallel = 2
            """
        ).readers
        #expect(readers.keys.sorted() == ["own", "paddle", "qwen"])
        #expect(readers["qwen"]?.parallelCount == 32)
        #expect(readers["qwen"]?.spendingLimit == 50)
        #expect(readers["own"]?.command == ["/opt/own/read", "--fast"])
        #expect(readers["own"]?.parallelCount == 0)
        #expect(readers["own"]?.sandbox == .off)
        #expect(readers["paddle"]?.parallelCount == 2)
    }

    @Test func `an engine with a key may say that it has no limit`() throws {
        let reader = try Self.parse(Self.endpoint + "key_file = \"/k\"\nspending_limit = \"none\"").readers["a"]
        #expect(try #require(reader).dollarLimit == nil)
    }

    @Test(arguments: [
        (endpoint, false), ("", false), (program + "price_per_page = 1", false), (program + "sandbox = \"off\"", false),
        (program, true),
    ])
    func `only a free and sandboxed program can be the default`(table: String, applies: Bool) throws {
        let configuration: NodeConfiguration = try Self.parse("[ocr]\nreader = \"a\"\n" + table)
        #expect(configuration.profile.reader == (applies ? "a" : nil))
        #expect((configuration.defaultReaderProblem == nil) == applies)
    }

    @Test(
        "says what is wrong with a reader, and where",
        arguments: [
            ("[readers.a]\nurl = \"http://h/v1\"", "x:1: [readers.a] model: is missing"),
            ("[readers.a]\nmodel = \"m\"", "x:1: [readers.a] command: is missing"),
            ("[readers.a]\ncommand = [\"read\"]", "x:2: [readers.a] command: begins with \"read\""),
            (
                "[readers.a]\ncommand = [\"/r\"]\nurl = \"http://h/v1\"\nmodel = \"m\"",
                "x:3: [readers.a] url: is set together with command"
            ),
            ("[readers.a]\ncommand = [\"/r\"]\nkey_file = \"/k\"", "x:3: [readers.a] key_file: is in a table"),
            ("[readers.a]\ncommand = [\"/r\"]\nspending_limit = 5", "x:3: [readers.a] spending_limit: is in a table"),
            ("[readers.a]\ncommand = [\"/r\"]\nparalel = 5", "x:3: [readers.a] paralel: unknown key"),
            ("[readers.a]\ncommand = [\"/r\"]\nparallel = 500", "x:3: [readers.a] parallel: is 500"),
            ("[readers.\"A b\"]\ncommand = [\"/r\"]", "x:1: [readers.A b]: is not a valid name for a fallback engine"),
            ("[readers.a]\ncommand = [\"/r\"]\npreset = \"gemini\"", "x:3: [readers.a] preset: is in a table"),
            (endpoint + "key_file = \"/k\"", "x:1: [readers.a] spending_limit: is missing"),
            (endpoint + "key_file = \"/k\"\nspending_limit = 0", "x:5: [readers.a] spending_limit: is missing or 0"),
            (endpoint + "spending_limit = \"5\"", "x:4: [readers.a] spending_limit: is \"5\""),
            (endpoint + "preset = \"qwen\"", "x:4: [readers.a] preset: is \"qwen\""),
            (endpoint + "image_side = 100", "x:4: [readers.a] image_side: is 100"),
            (endpoint + "request = \"{}\"", "x:4: [readers.a] request: is a text"),
            (endpoint + "request = { stream = true }", "x:4: [readers.a] request: has stream"),
            (endpoint + "[readers.a.request]\ntop_p = nan", "x:5: [readers.a] request: has a date, time, inf or nan"),
            (endpoint + "omit = [\"model\"]", "x:4: [readers.a] omit: has model"),
            (endpoint + "omit = [\"seed\"]\nrequest.seed = 1", "x:4: [readers.a] omit: has seed, which request sets"),
            ("readers = 5", "x:1: readers: is not a table"),
        ])
    func complaints(text: String, start: String) throws {
        let message = try #require(Self.complaint(text))
        #expect(message.hasPrefix(start), "\(message)")
    }
}
