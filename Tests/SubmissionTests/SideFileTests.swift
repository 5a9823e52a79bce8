import ClusterModel
import TestHarness
import Testing

@testable import Submission

@Suite(.computes) struct SideFileTests {
    @Test func `side files of Macs, Windows and network disks are left out, and counted by what they are`() throws {
        let scratch = try ScratchFolder()
        for folder in ["d", "d/@eaDir", "d/@eaDir/a.png", "d/.AppleDouble", "d/#recycle", "d/@home"] {
            scratch.folder(folder)
        }
        for file in [
            "d/a.png", "d/._a.png", "d/.DS_Store", "d/Thumbs.db", "d/@eaDir/a.png/SYNOPHOTO_THUMB.jpg",
            "d/.AppleDouble/a.png",
            "d/#recycle/b.png", "d/@home/c.png", "d/notes.TXT",
        ] { try scratch.file(file) }
        var found: [String] = []
        var counted: [String] = []
        _ = DirectoryWalk.walk(scratch.full("d")) { item in
            switch item {
            case .file(let path, _): found.append(String(decoding: RawPath.name(of: path), as: UTF8.self))
            case .skipped(let path, let reason): counted.append(SkipReason.ending(of: path, reason: reason) ?? reason)
            case .unreadable(_, let reason, _): Issue.record("\(reason)")
            }
            return true
        }
        #expect(found == ["c.png", "a.png"])
        #expect(counted.sorted() == ["#recycle", "*.txt", ".AppleDouble", ".DS_Store", "._*", "@eaDir", "Thumbs.db"])
        #expect(SideFile.kind(inKey: Array("2024/@eaDir/x.jpg".utf8)) == "@eaDir")
        #expect(SideFile.kind(inKey: Array("2024/scan_1.tif".utf8)) == nil)
    }

    @Test func `a photo in HEIC is submitted`() throws {
        let scratch = try ScratchFolder()
        scratch.folder("d")
        try scratch.file("d/IMG_1.HEIC", [0, 0, 0, 0x24] + Array("ftypheic".utf8) + [0, 0, 0, 0])
        var entryCount = 0
        _ = DirectoryWalk.walk(scratch.full("d")) { item in
            if case .file = item { entryCount += 1 }
            return true
        }
        #expect(entryCount == 1)
    }

    @Test func `a path on a file server is known by its export, one on a disk is not`() {
        let line = "36 35 0:51 /scans /mnt rw,noatime shared:1 - nfs4 nas:/export rw,vers=4.2"
        #expect(MountLocation.text(ofLine: line, device: "0:51") == Array("nas:/export /scans".utf8))
        #expect(MountLocation.text(ofLine: line, device: "0:52") == nil)
        #expect(MountLocation.text(ofLine: "36 35 8:1 / / rw - ext4 /dev/sda1 rw", device: "8:1") == nil)
        #expect(MountLocation.text(ofLine: "36 35 0:9 / /m rw - cifs //nas/scans rw", device: "0:9") != nil)
        #expect(MountLocation.text(ofLine: "", device: "") == nil)
        #expect(MountLocation.text(of: Array("/proc".utf8)) == nil)
    }
}
