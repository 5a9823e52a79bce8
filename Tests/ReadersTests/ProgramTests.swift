// Readers that are programs: real processes that answer, hang, die and eat memory.

import ClusterModel
import Foundation
import Readers
import TestHarness
import Testing

@Suite(.timeLimit(.minutes(20)), .waits) struct ProgramTests {
    /// Answers each line with the number of its page; a page's name may ask for something else.
    private static let script = """
        exec <&3 >&3
        number=0
        while read -r line; do
            number=$((number + 1))
            case "$line" in
            *die*) echo "no such model" >&2; exit 3 ;;
            *once*) rm "$(echo "$line" | sed 's/.*"path":"\\([^"]*\\)".*/\\1/')" && exit 4 ;;
            *hang*) sleep 600 ;;
            *garbage*) echo "Loading…"; continue ;;
            *control*) printf '{"id":%d,"ok":true,"text":"one\\\\r\\\\ntwo\\\\f\\\\u001b[2J"}\\n' $number; continue ;;
            *busy*) printf '{"id":%d,"ok":false,"error":{"retry":true}}\\n' $number; continue ;;
            *refuse*) printf '{"id":%d,"ok":false,"error":{"kind":"too_large","message":"no"}}\\n' $number; continue ;;
            esac
            printf '{"id":%d,"ok":true,"text":"page %d","lines":[{"text":"page","score":0.9}]}\\n' $number $number
        done
        """

    private static func reader(
        parallel: Int = 1, timeout: Duration = .seconds(60), script: String = script
    ) -> FallbackEngine {
        var definition = ReaderDefinition(name: "script", access: .command(ReaderCommand(arguments: ["/bin/sh"])))
        definition.parallelCount = parallel
        definition.pageTimeout = timeout
        var start = ReaderStart(executable: "/bin/sh", arguments: ["sh", "-c", script], memoryByteCount: 1 << 30)
        // Pages may come slowly on a busy machine.
        start.idleTime = .seconds(3_600)
        return FallbackEngine(definition, start: start, directory: nil)
    }

    private static func failure(_ reader: FallbackEngine, _ path: String) async -> ReaderFailure? {
        do throws(ReaderFailure) {
            _ = try await reader.read(ReaderPage(path: path))
            return nil
        } catch {
            return error
        }
    }

    @Test func `one process reads page after page`() async throws {
        let reader = Self.reader()
        let first = try await reader.read(ReaderPage(path: "/a.png"))
        #expect(first.text == "page 1" && first.confidence == 90)
        #expect(try await reader.read(ReaderPage(path: "/b.png")).text == "page 2")
        #expect(reader.metrics.pageCount == 2)
        reader.stop()
    }

    @Test func `a text has lines and no other control characters`() async throws {
        let reader = Self.reader()
        #expect(try await reader.read(ReaderPage(path: "/control.png")).text == "one\ntwo\n[2J")
        reader.stop()
    }

    @Test func `a page that its reader refuses, or dies of, costs only itself`() async throws {
        let reader = Self.reader()
        _ = try await reader.read(ReaderPage(path: "/a.png"))
        let refused = try #require(await Self.failure(reader, "/refuse.png"))
        #expect(refused.kind == .unreadable && refused.message.contains("too_large"))
        let died = try #require(await Self.failure(reader, "/die.png"))
        #expect(died.kind == .crashed && died.message.contains("no such model") && !died.isOfReader)
        let garbage = try #require(await Self.failure(reader, "/garbage.png"))
        #expect(garbage.kind == .badAnswer)
        #expect(try await reader.read(ReaderPage(path: "/b.png")).text == "page 1")
        reader.stop()
    }

    @Test func `a page whose process was killed is given to a new one`() async throws {
        let reader = Self.reader()
        _ = try await reader.read(ReaderPage(path: "/a.png"))
        let marker = FileManager.default.temporaryDirectory.appending(path: "once-\(UUID().uuidString)")
        try Data().write(to: marker)
        // The script ends at this page as long as the file is there.
        // The new process has had an empty page before.
        #expect(try await reader.read(ReaderPage(path: marker.path)).text == "page 2")
        reader.stop()
    }

    @Test func `a page that ends the reader is given up though it is the first one`() async throws {
        let reader = Self.reader()
        let died = try #require(await Self.failure(reader, "/die.png"))
        #expect(died.kind == .crashed && died.message.contains("no such model") && !died.isOfReader)
        #expect(reader.isWorking)
        reader.stop()
    }

    @Test func `a page for which the reader is always busy is given up, unless it is busy for all`() async throws {
        for isDown in [false, true] {
            let reader = Self.reader(script: isDown ? Self.script.replacing("*busy*", with: "*") : Self.script)
            let failure = try #require(await Self.failure(reader, "/busy.png"))
            #expect(failure.kind == .busy && failure.isOfReader == isDown && reader.isWorking == !isDown)
            reader.stop()
        }
    }

    @Test func `a reader that never starts makes its pages wait`() async throws {
        let reader = Self.reader(script: "echo 'ModuleNotFoundError: rapidocr' >&2; exit 1")
        let failure = try #require(await Self.failure(reader, "/a.png"))
        #expect(failure.kind == .unusable && failure.isOfReader && failure.message.contains("ModuleNotFoundError"))
        #expect(!reader.isWorking)
    }

    @Test func `a page that takes too long is given up`() async throws {
        let reader = Self.reader(timeout: .milliseconds(300))
        _ = try await reader.read(ReaderPage(path: "/a.png"))
        #expect(try #require(await Self.failure(reader, "/hang.png")).kind == .timeout)
        reader.stop()
    }

    @Test func `whoever does not want a page any more gets it back at once`() async throws {
        let reader = Self.reader()
        _ = try await reader.read(ReaderPage(path: "/a.png"))
        let running = Task { await Self.failure(reader, "/hang.png") }
        while reader.metrics.runningCount == 0 { try await Task.sleep(for: .milliseconds(5)) }
        let waiting = Task.immediate { await Self.failure(reader, "/b.png") }
        running.cancel()
        waiting.cancel()
        #expect(await running.value?.kind == .cancelled)
        #expect(await waiting.value?.kind == .cancelled)
        reader.stop()
    }

    @Test func `a reader reads the languages that it has, and only those`() {
        var definition = ReaderDefinition(name: "x", access: .command(ReaderCommand(arguments: ["/bin/true"])))
        #expect(definition.reads("frk"))
        definition.languages = ["deu", "eng"]
        #expect(definition.reads("deu+eng") && definition.reads("auto") && !definition.reads("deu+frk"))
    }
}
