// Which address a node advertises as its machine's network changes.

import ClusterModel
import NodeCore
import TestHarness
import Testing
@testable import Transport

@Suite(.computes) struct AddressChoiceTests {
    private static func host(_ text: String) -> Endpoint { HostAddress.numeric(text) ?? Endpoint(ipv4: 0, port: 0) }
    private static func node(_ text: String) -> Endpoint { host(text).with(port: 7_400) }

    private let now = Instant.origin + .seconds(100)
    private let lan = host("10.0.0.3")
    private let other = host("192.168.9.3")
    private let loopback = host("127.0.0.1")
    private let peer = node("10.0.0.1")
    private let reached = CallBackOutcome.reported(ReachabilityProblem())
    private let refused = CallBackOutcome.reported(ReachabilityProblem(tcp: "no route"))

    private func choice(_ first: Endpoint, among interfaces: [Endpoint], isConfigured: Bool = false) -> AddressChoice {
        AddressChoice(
            advertised: first.with(port: 7_400), listen: Self.node("0.0.0.0"), isConfigured: isConfigured,
            interfaces: interfaces)
    }

    @Test func `an address that has gone is replaced only by one that leads to the cluster`() {
        var choice = choice(lan, among: [lan, other])
        choice.note(interfaces: [other])
        choice.replace(routes: [PeerRoute(to: peer, from: nil)], fallback: other, at: now)
        #expect(choice.advertised == Self.node("10.0.0.3") && choice.problem == .gone)
        let new = Self.host("10.0.0.33")
        choice.note(interfaces: [other, new])
        choice.replace(routes: [PeerRoute(to: peer, from: new)], fallback: other, at: now)
        #expect(choice.advertised == Self.node("10.0.0.33") && choice.problem == nil && choice.nextRound == now)
    }

    @Test func `a node without any address does not fall back to loopback`() {
        var choice = choice(lan, among: [lan])
        choice.note(interfaces: [])
        choice.replace(routes: [], fallback: loopback, at: now)
        #expect(choice.advertised == Self.node("10.0.0.3") && choice.problem == .gone)
    }

    @Test(arguments: [true, false])
    func `a node that started without a network leaves loopback before it talks to another machine`(isOutgoing: Bool) {
        var choice = choice(loopback, among: [])
        let early = choice.approach(PeerRoute(to: peer, from: nil), isOutgoing: isOutgoing, at: now)
        #expect(early == .loopback(peer: peer))
        let late = choice.approach(PeerRoute(to: peer, from: lan), isOutgoing: isOutgoing, at: now)
        #expect(late == nil && choice.advertised == Self.node("10.0.0.3"))
    }

    @Test func `a configured loopback address serves peers on this machine only`() {
        var choice = choice(loopback, among: [lan], isConfigured: true)
        let local = choice.approach(PeerRoute(to: lan.with(port: 7_401), from: lan), isOutgoing: true, at: now)
        let remote = choice.approach(PeerRoute(to: peer, from: lan), isOutgoing: true, at: now)
        #expect(local == nil && remote == .loopback(peer: peer) && choice.problem == remote)
        #expect(choice.advertised.isLoopback)
    }

    @Test func `a configured address is reported while it is gone, unless it was never local`() {
        var fixed = choice(lan, among: [lan], isConfigured: true)
        fixed.note(interfaces: [other])
        #expect(fixed.problem == .gone && !fixed.needsReplacement)
        fixed.note(interfaces: [lan])
        #expect(fixed.problem == nil)
        #expect(choice(Self.host("203.0.113.5"), among: [lan], isConfigured: true).problem == nil)
    }

    @Test func `the first node moves to the address that its first peer can call`() throws {
        var choice = choice(other, among: [other, lan])
        let route = PeerRoute(to: peer, from: lan)
        choice.meet(route, at: now)
        #expect(choice.nextRound == now)
        let begun = choice.beginRound(members: [route], at: now)
        let next = choice.finish(try #require(begun), outcomes: [[refused]], at: now)
        let second = try #require(next)
        #expect(second.address == Self.node("10.0.0.3"))
        let third = choice.finish(second, outcomes: [[reached]], at: now)
        #expect(third == nil && choice.advertised == second.address && choice.problem == nil)
    }

    @Test func `a node does not trade the members of one network for those of another`() throws {
        var choice = choice(other, among: [other, lan])
        let routes = [PeerRoute(to: Self.node("192.168.9.1"), from: other), PeerRoute(to: peer, from: lan)]
        let begun = choice.beginRound(members: routes, at: now)
        let next = choice.finish(try #require(begun), outcomes: [[reached], [refused]], at: now)
        let last = choice.finish(try #require(next), outcomes: [[refused], [reached]], at: now)
        #expect(last == nil && choice.advertised == Self.node("192.168.9.3"))
        #expect(choice.problem == .unreachable(ReachabilityProblem(tcp: "no route")))
        #expect(choice.nextRound == now + AddressChoice.roundPause)
    }

    @Test func `repeated suspicions start a call-back, in which one bad link proves nothing`() throws {
        var choice = choice(lan, among: [lan])
        for _ in 1..<AddressChoice.suspicionCount { choice.noteSuspicion(at: now) }
        #expect(choice.nextRound == nil)
        choice.noteSuspicion(at: now)
        #expect(choice.nextRound == now)
        let routes = [peer, Self.node("10.0.0.2")].map { PeerRoute(to: $0, from: lan) }
        let begun = choice.beginRound(members: routes, at: now)
        let next = choice.finish(try #require(begun), outcomes: [[refused, reached]], at: now)
        #expect(next == nil && choice.problem == nil && choice.nextRound == nil)
        choice.noteSuspicion(at: now + .seconds(1))
        #expect(choice.nextRound == now + AddressChoice.roundPause)
    }

    @Test func `an IPv6-only machine listens at IPv6 by default, and is told to otherwise`() {
        let own = Self.host("2001:db8::3")
        let interfaces = [HostAddress.Interface(name: "eth0", endpoint: own)]
        #expect(HostAddress.everyInterface(port: 7_400, seeds: [], interfaces: interfaces).description == "[::]:7400")
        #expect(HostAddress.everyInterface(port: 7_400, seeds: [peer], interfaces: []).isIPv4)
        let choice = choice(loopback, among: [own])
        #expect(choice.problem?.text(choice.advertised).contains("--listen [::]:7400") == true)
    }
}
