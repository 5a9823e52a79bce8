// Which images a METS file stands for, without any image: a location such as "1200/3.png" states its own size.

import ClusterModel
import TestHarness
import Testing

@testable import Submission

@Suite(.computes) struct METSTests {
    private func file(_ location: String, _ attributes: String = "") -> String {
        "<file ID='\(location)' \(attributes)><FLocat href='\(location)'/></file>"
    }

    private func group(_ attributes: String, _ locations: [String]) -> String {
        "<fileGrp \(attributes)>\(locations.map { file($0) }.joined())</fileGrp>"
    }

    /// Locations with "gone" in them are missing.
    private func book(_ groups: String, _ pages: [[String]], type: String = "page", group: String? = nil) throws
        -> BookPages
    {
        let divisions: [String] = pages.map {
            "<div TYPE='\(type)'>\($0.map { "<fptr FILEID='\($0)'/>" }.joined())</div>"
        }
        let text: String = "<mets><fileSec>\(groups)</fileSec><structMap>\(divisions.joined())</structMap></mets>"
        return try METSDocument(Array(text.utf8), name: "m").book(group: group) {
            let source = SourceReference(bytes: Array("/".utf8) + $0[0])
            return BookPages.Image(location: $0[0], source: source, isReachable: !source.text.contains("gone"))
        }
    }

    private func locations(_ book: BookPages) -> [String] {
        book.selection.flatMap { $0?.images.map { String(decoding: $0.location, as: UTF8.self) } ?? ["none"] }
    }

    /// Also checks that a repair, which measures nothing, selects the same from the recorded `--file-group`.
    private func chosen(_ groups: String, _ pages: [[String]], type: String = "page") throws -> (
        images: [String], warnings: String
    ) {
        var measured: BookPages = try book(groups, pages, type: type)
        let sizes: [BookPages.Measurement] = measured.samples.map {
            Int($0.text.dropFirst().prefix(while: \.isNumber)).map { .size(width: $0, height: $0) } ?? .notAnImage
        }
        let remarks = try measured.choose(by: Dictionary(uniqueKeysWithValues: zip(measured.samples, sizes)))
        #expect(locations(try book(groups, pages, type: type, group: measured.fileGroup)) == locations(measured))
        return (locations(measured), remarks.filter(\.isWarning).map(\.text).joined(separator: "\n"))
    }

    @Test func `no names, order or nesting of groups selects smaller images`() throws {
        let names: [String] = ["MASTER", "ARCHIVE_THUMBNAIL", "a,b", ""]
        for (first, second) in names.flatMap({ first in names.map { (first, $0) } }) {
            for (one, other) in [(3000, 150), (150, 3000), (3000, 1500), (1500, 3000)] {
                let pages: [[String]] = (1...2).map { ["\(one)/\($0).png", "\(other)/\($0).png"] }
                func flat(_ attribute: String, _ pages: [[String]]) -> String {
                    group("\(attribute)='\(first)'", pages.map { $0[0] })
                        + group("\(attribute)='\(second)'", pages.map { $0[1] })
                }
                var layouts: [String] = [
                    flat("USE", pages), flat("ID", pages), "<fileGrp USE='MASTER'>\(flat("USE", pages))</fileGrp>",
                    pages.map { "<fileGrp USE='volume \($0[0])'>\(flat("USE", [$0]))</fileGrp>" }.joined(),
                ]
                if first != second {
                    // As in NDNP.
                    let files: [String] = pages.map { file($0[0], "USE='\(first)'") + file($0[1], "USE='\(second)'") }
                    layouts.append(files.enumerated().map { "<fileGrp ID='page\($0)'>\($1)</fileGrp>" }.joined())
                }
                for layout in layouts {
                    #expect(try chosen(layout, pages).images == ["3000/1.png", "3000/2.png"], "\(layout)")
                }
            }
        }
    }

    @Test func `names and then the order of the document decide between about equal sizes`() throws {
        let page: [String] = ["2000/a.png", "2100/b.png", "2000/c.png"]
        let plain: String = group("USE='IMG'", [page[0]]) + group("USE='IMG-DESKEW'", [page[1]])
        #expect(try chosen(plain, [page]).images == [page[0]])
        #expect(try chosen(plain + group("USE='MASTER'", [page[2]]), [page]).images == [page[2]])
    }

    @Test func `a group for each page, or a use for each, is one version`() throws {
        let pages: [String] = (1...50).map { "2000/\($0).png" }
        let groups: String = pages.map { group("ID='\($0)'", [$0]) }.joined()
        for layout in [groups, "<fileGrp>\(pages.map { file($0, "USE='\($0)'") }.joined())</fileGrp>"] {
            #expect(try book(layout, pages.map { [$0] }).samples.count == 3)
            #expect(try chosen(layout, pages.map { [$0] }) == (pages, ""))
        }
    }

    @Test func `an incomplete group is completed from the next, but not from thumbnails`() throws {
        let pages: [[String]] = [
            ["3000/1.png", "1500/1.png"], ["3000/gone.png", "1500/2.png"], ["3000/gone3.png", "150/3.png"],
            ["150/4.png"],
        ]
        let groups: [String] = ["150/", "1500/", "3000/"].map { size in
            group("USE='\(size)'", pages.joined().filter { $0.hasPrefix(size) })
        }
        let (images, warnings) = try chosen(groups.joined(), pages)
        #expect(images == ["3000/1.png", "1500/2.png", "3000/gone3.png", "none"])
        #expect(warnings.contains("image of another group"))
    }

    @Test func `an incomplete group is compared on the pages that it has`() throws {
        let (scans, cropped) = (["3000/1.png", "3000/2.png", "1500/3.png"], ["3000/c1.png", "3000/c2.png"])
        let pages: [[String]] = [[scans[0], cropped[0]], [scans[1], cropped[1]], [scans[2]]]
        #expect(try chosen(group("USE='IMG'", scans) + group("USE='CROP'", cropped), pages).images == scans)
    }

    @Test func `a large cover does not make a group large, and a small image among large ones is reported`() throws {
        let even: [String] = (1...3).map { "1500/\($0).png" }
        for (mixed, isTaken) in [(["6000/1", "200/2", "200/3"], false), (["6000/1", "6000/2", "300/3"], true)] {
            let mixed: [String] = mixed.map { $0 + ".png" }
            let groups: String = group("USE='MASTER'", mixed) + group("USE='B'", even)
            let (images, warnings) = try chosen(groups, zip(mixed, even).map { [$0, $1] })
            #expect(images == (isTaken ? mixed : even))
            #expect(warnings.contains("1 of 3 sampled") == isTaken)
        }
    }

    @Test func `without a structure map a large colour target does not replace the pages`() throws {
        let pages: [String] = (1...4).map { "1500/\($0).png" }
        #expect(
            try chosen(group("USE='A'", ["6000/1.png"]) + group("USE='B'", pages), []).images == ["6000/1.png"] + pages)
        let most: [String] = (1...3).map { "3000/\($0).png" }
        #expect(try chosen(group("USE='A'", most) + group("USE='B'", pages), []).images == most + pages)
    }

    @Test func `both sides of a leaf are taken in their largest version, and of a page on request`() throws {
        let folders: [String] = ["3000/r", "3100/v", "1500/r", "1500/v"]
        let leaves: [[String]] = (1...2).map { leaf in folders.map { "\($0)\(leaf).png" } }
        let groups: String = folders.indices.map { index in group("USE='g\(index)'", leaves.map { $0[index] }) }
            .joined()
        let sides: [String] = leaves.flatMap { $0.prefix(2) }
        #expect(try chosen(groups, leaves, type: "leaf").images == sides)
        #expect(try chosen(groups, leaves).warnings.contains("--file-group g0+g1"))
        #expect(locations(try book(groups, leaves, group: "g0+g1")) == sides)
    }

    @Test func `each volume outside the structure map is taken once`() throws {
        let volumes: [[String]] = [("3000/a", 2), ("1500/a", 2), ("3000/b", 3), ("1500/b", 3)].map { folder, count in
            (1...count).map { "\(folder)\($0).png" }
        }
        let groups: String = volumes.enumerated().map { group("USE='\($0 % 2 == 0 ? "max" : "min")\($0)'", $1) }
            .joined()
        for pages in [[], zip(volumes[0], volumes[1]).map { [$0, $1] }] {
            #expect(try chosen(groups, pages).images == volumes[0] + volumes[2])
        }
    }

    @Test func `another structure map has a volume or a copy`() throws {
        let first: [String] = ["3000/1.png", "3000/2.png"]
        for (name, size) in [("Minutes", 3000), ("default", 1500), ("small", 150)] {
            let second: [String] = ["\(size)/b1.png", "\(size)/b2.png"]
            let maps: [String] = [first, second].map {
                "<structMap>\($0.map { "<div><fptr FILEID='\($0)'/></div>" }.joined())</structMap>"
            }
            let groups: String = group("USE='Master'", first) + group("USE='\(name)'", second.reversed())
            #expect(
                try chosen(groups + maps.joined(), first.map { [$0] }).images == first + (size == 3000 ? second : []))
        }
    }

    @Test func `no single sign makes an unlisted group a copy`() throws {
        let first = ["3000/1.png", "3000/2.png"]
        for signs in 0..<8 {
            let second = (signs & 1 == 0 ? [3, 4] : [1, 2]).map { "\(signs & 2 == 0 ? 3000 : 1500)/b\($0).png" }
            let groups = group("USE='Archive'", first) + group("USE='\(signs & 4 == 0 ? "Minutes" : "MIN")'", second)
            let expected = signs.nonzeroBitCount < 2 ? first + second : signs & 5 == 5 ? first : nil
            #expect((try? chosen(groups, first.map { [$0] }).images) == expected)
        }
    }

    @Test func `the sides of a leaf follow the structure map, whatever their groups are called`() throws {
        let groups = group("USE='default back'", ["3000/2.png"]) + group("USE='master front'", ["3000/1.png"])
        let leaf = ["3000/1.png", "3000/2.png"]
        #expect(try chosen(groups, [leaf], type: "leaf").images == leaf)
        let sides =
            group("USE='r'", ["3000/1.png", "3000/3.png", "3000/5.png"])
            + group("USE='v'", ["3000/2.jpg", "3000/4.jpg"])
        let openings = [["3000/1.png"], ["3000/2.jpg", "3000/3.png"], ["3000/4.jpg", "3000/5.png"]]
        #expect(try chosen(sides, openings, type: "opening").images == openings.flatMap(\.self))
    }

    @Test func `larger originals are taken although the structure map lists only their copies`() throws {
        let (copies, originals) = (["1500/1.png", "1500/2.png"], ["3000/1.png", "3000/2.png"])
        for name in ["MIN", "THUMBS"] {
            let groups = group("USE='\(name)'", copies) + group("USE='MAX'", originals.reversed())
            #expect(try chosen(groups, copies.map { [$0] }).images == originals)
        }
        let (listed, shifted) = ((1...4).map { "1500/\($0).png" }, (2...4).map { "3000/\($0).png" })
        #expect(throws: SubmissionError.self) {
            try chosen(group("USE='MIN'", listed) + group("USE='MAX'", shifted), listed.map { [$0] })
        }
        let groups = group("USE='MIN'", copies) + group("USE='MAX'", [originals[0], "3000/gone2.png"])
        #expect(try chosen(groups, copies.map { [$0] }).images == [originals[0], copies[1]])
    }

    @Test func `a copy that has more images than the book is refused`() {
        let groups: String = group("USE='MAX'", ["3000/1.png"]) + group("USE='MIN'", ["1500/1.png", "1500/2.png"])
        #expect(throws: SubmissionError.self) { try chosen(groups, [["3000/1.png", "1500/1.png"]]) }
        #expect(throws: SubmissionError.self) {
            try chosen(groups, [["3000/1.png", "1500/1.png", "1500/2.png"]], type: "leaf")
        }
    }

    @Test func `files without a type or an extension count if they turn out to be images`() throws {
        let groups: String = group("USE='MASTER'", ["text/1"]) + group("USE='B'", ["2000/1"])
        #expect(try chosen(groups, [["text/1", "2000/1"]]) == (["2000/1"], ""))
        #expect(throws: SubmissionError.self) { try chosen(group("USE='MASTER'", ["text/1"]), [["text/1"]]) }
    }
}
