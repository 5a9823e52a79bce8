// Who stays registered at a seed registry, how often it is asked, and who cleans it up.

import ClusterModel
import TestHarness
import Testing

@testable import Membership

@Suite(.computes) struct SeedRegistrationTests {
    /// Nodes that know each other, and the registry that they share.
    private struct Fleet {
        var nodes: [Int: SeedRegistration] = [:]
        var entries: [Int: Int64] = [:]
        var seconds: Int64 = 0
        var requestCount = 0

        init(_ numbers: ClosedRange<Int>) {
            for number in numbers { nodes[number] = SeedRegistration(node: Make.id(number), seed: UInt64(number)) }
        }

        mutating func run(seconds duration: Int64) {
            let statuses = Dictionary(uniqueKeysWithValues: nodes.keys.map { (Make.id($0), MemberStatus.alive) })
            let (end, count) = (seconds + duration, nodes.count)
            while seconds < end {
                let now = Make.start + .seconds(seconds)
                for number in nodes.keys.sorted() {
                    guard nodes[number]?.beginVisit(presentCount: count, at: now) == true else { continue }
                    visit(number, statuses)
                }
                seconds += 2
            }
        }

        private mutating func visit(_ number: Int, _ statuses: [NodeID: MemberStatus]) {
            if nodes[number]?.isRegistered == true {
                entries[number] = seconds
                requestCount += 1
            }
            let listing = entries.map { SeedRegistrationTests.entry($0.key, at: $0.value) }
            let obsolete = nodes[number]?.review(listing, ownName: "\(number)", statuses: statuses).obsolete ?? []
            for name in obsolete { entries[Int(name) ?? 0] = nil }
            requestCount += 1 + obsolete.count
        }
    }

    private static func entry(_ number: Int, at seconds: Int64, name: String? = nil) -> SeedEntry {
        SeedEntry(
            name: name ?? "\(number)", member: Make.id(number), endpoint: Make.endpoint(number), writtenSeconds: seconds
        )
    }

    @Test func `200 nodes keep 8 entries and make about one request a second`() {
        var fleet = Fleet(1...200)
        fleet.run(seconds: 120)
        #expect(fleet.requestCount < 200 * 10)
        fleet.requestCount = 0
        fleet.run(seconds: 3_600)
        #expect(fleet.entries.keys.sorted() == Array(1...8))
        #expect(fleet.requestCount < 3_600 + 360, "\(fleet.requestCount) requests in an hour")
    }

    @Test func `others register when all registered nodes vanish, and the old entries are deleted`() {
        var fleet = Fleet(1...200)
        fleet.run(seconds: 900)
        for number in 1...190 { fleet.nodes[number] = nil }
        fleet.run(seconds: 64)
        #expect(fleet.entries.keys.count { $0 > 190 } >= 8)
        fleet.run(seconds: SeedRegistration.expirySeconds + 60)
        #expect(fleet.entries.count == 8 && fleet.entries.keys.allSatisfy { $0 > 190 })
    }

    @Test func `a node that is left alone registers again`() {
        var fleet = Fleet(1...20)
        fleet.run(seconds: 600)
        #expect(fleet.entries[20] == nil)
        for number in 1...19 { fleet.nodes[number] = nil }
        fleet.run(seconds: 32)
        #expect(fleet.entries[20] != nil)
    }

    @Test func `recent entries are contacts, newest first; expired, departed and former ones are deleted`() {
        var registration = SeedRegistration(node: Make.id(1), seed: 1)
        let listing = [
            Self.entry(1, at: 1_000), Self.entry(1, at: 900, name: "former"), Self.entry(2, at: 699),
            Self.entry(3, at: 800), Self.entry(4, at: 990), Self.entry(5, at: 995),
        ]
        let review = registration.review(listing, ownName: "1", statuses: [Make.id(3): .dead, Make.id(5): .left])
        #expect(review.contacts == [4, 3].map { SeedContact(Make.endpoint($0), member: Make.id($0)) })
        #expect(review.obsolete == ["former", "2", "5"])
    }

    @Test func `a node that could not write its entry deletes nothing`() {
        var registration = SeedRegistration(node: Make.id(1), seed: 1)
        let review = registration.review([Self.entry(2, at: 0), Self.entry(3, at: 9_000)], ownName: "1", statuses: [:])
        #expect(review.obsolete.isEmpty && review.contacts.map(\.member) == [Make.id(3)])
    }

    @Test func `one visit deletes a bounded number of entries`() {
        var registration = SeedRegistration(node: Make.id(1), seed: 1)
        let listing = [Self.entry(1, at: 9_000)] + (2...500).map { Self.entry($0, at: 0) }
        #expect(
            registration.review(listing, ownName: "1", statuses: [:]).obsolete.count == SeedRegistration.deletionCount)
    }
}
