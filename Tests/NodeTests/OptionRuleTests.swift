// Rules that hold for every option of every command.

import ArgumentParser
import Results
import TestHarness
import Testing

@testable import node

@Suite(.computes) struct OptionRuleTests {
    private static func commands(below command: any ParsableCommand.Type) -> [any ParsableCommand.Type] {
        let children: [any ParsableCommand.Type] = command.configuration.subcommands
        return children.isEmpty ? [command] : children.flatMap(commands)
    }

    @Test func `an option has all of its spellings, and accumulates or warns when it is repeated`() throws {
        for command in Self.commands(below: RootCommand.self) {
            let options: [DeclaredOption] = try DeclaredOption.all(of: command)
            for names in options.map(\.spellings) {
                #expect(Set(names.map(OptionNames.key)).count == 1, "\(command) \(names)")
                #expect(Set(OptionNames.synonyms.first { $0.contains(names[0]) } ?? names) == Set(names), "\(command)")
            }
            let once: [String] = options.flatMap { [$0.spellings[0], "1"] }
            let again: [String] = options.compactMap { $0.spellings.last.map { $0 + "=2" } }
            let warned: [String] = try TypedOptions(once + again).warnings(for: command)
            #expect(
                warned.map { String($0.prefix { $0 != " " }) }
                    == options.filter { !$0.isRepeating }.map { $0.spellings[0] })
            #expect(try TypedOptions(once + once + ["--"] + again).warnings(for: command) == [])
        }
        #expect(
            try TypedOptions(["-l", "deu", "-l", "eng"]).warnings(for: RunCommand.self).first?.hasSuffix("deu+eng")
                == true)
    }

    @Test func `a variable warns only if it is set twice`() throws {
        let typed = TypedOptions(["-c", "a=1", "-c", "b=1", "--variable", "a=2"])
        #expect(try typed.warnings(for: RunCommand.self).map { $0.prefix(15) } == ["the variable a "])
        #expect(try TypedOptions(["-c", "a=1,b_c=1", "-c", "d=+,-="]).warnings(for: RunCommand.self).count == 1)
        #expect(try TypedOptions(["--deskew", "--no-deskew"]).warnings(for: RunCommand.self).count == 1)
    }

    @Test func `an option that a mode does not use warns`() throws {
        for (name, mode, options) in TypedOptions.unused {
            let command = try #require(RootCommand.configuration.subcommands.first { $0._commandName == name })
            #expect((options + [mode ?? name]).allSatisfy(command.helpMessage().contains))
            #expect(TypedOptions(options + [mode ?? ""]).unusedWarnings(for: name).count == options.count)
            #expect(mode == nil || TypedOptions(options).unusedWarnings(for: name).isEmpty)
        }
    }

    @Test func `repeated formats accumulate`() throws {
        let flags: [String] = ["--outputs", "hocr", "--format", "alto,txt"]
        #expect(try ProfileFlags<AllFlags>.parse(flags).asked == ["outputs": "hocr,alto,text"])
        #expect(
            try RunOutput.parse(flags + ["--to", "a/"]).resolved(isOneFile: true).formats == [.hocr, .alto, .text])
    }

    @Test func `an export has the format that its name promises, or warns`() throws {
        let named: [(flags: String, format: ExportFormat, warns: Bool)] = ExportFormat.allCases.map {
            ("-o a.\($0.rawValue)" + ($0.tree == nil ? "" : ".tar.zst"), $0, false)
        }
        let others: [(flags: String, format: ExportFormat, warns: Bool)] = [
            ("-o a.CSV.zst", .csv, false), ("-o a.json", .jsonl, false), ("-o v1.2", .jsonl, false),
            ("-o a/", .text, false), ("--to a", .text, false), ("--to -", .jsonl, false), ("-o a.tar", .text, false),
            ("-o a.csv --format dolma", .dolma, false), ("-o a.parquet", .jsonl, true), ("-o a.csv.gz", .csv, true),
            ("-o a.pdf", .pdf, true), ("-o a.sqlite.zst", .sqlite, true), ("-o a/ --format csv", .csv, true),
            ("-o a.zip --format text", .text, true), ("-o a.tar --format csv", .csv, true),
            ("-o a.parquet --format pages", .pages, true), ("-o a.pages.jsonl.zst", .pages, false),
            ("-o a.csv.jsonl", .jsonl, true), ("-o a.csv.1", .jsonl, true), ("-o a.hocr.xml.tar", .alto, true),
            ("-o a.parquet.1", .jsonl, true), ("-o a.zst.csv", .csv, true), ("--to a.parquet", .text, true),
            ("-o .csv", .csv, false), ("-o a.docx.tar", .text, true),
            ("-o a.alto.xml.tar", .alto, false), ("-o a.pdf.txt.tar", .text, false),
            ("-o a.page.xml.tar", .page, false), ("-o a.csv --format tables", .tables, false),
        ]
        for (flags, format, warns) in named + others {
            let words: [String] = flags.split(separator: " ").map(String.init)
            let plan: ExportPlan = try ExportCommand.parse(["--batch", "b"] + words).plan()
            let warning: String? = OutputName(words[1], isFolder: words[0] == "--to" && words[1] != "-").warning(
                about: plan)
            #expect(plan.format == format && (warning != nil) == warns, "\(flags)")
        }
    }
}
