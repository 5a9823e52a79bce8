// Packets become datagrams: encoded, encrypted, and bound to their sender (docs/internals/protocol.md).
//
// Invariant: no two datagrams of one process have the same counter, whatever is replaced in between, so that no nonce
// is used twice with one key. A copy of a sealer would break that: the type cannot be copied.

import ClusterModel
internal import Crypto
internal import SwiftProtobuf

/// Seals what one node sends.
package struct GossipSealer: Sendable, ~Copyable {
    private var keyring: Keyring
    private let cluster: ClusterIdentity
    private var identity: MemberIdentity
    private var counter: UInt64 = 0
    /// What was derived from the identity and each key that was used; forgotten when the identity or the keyring changes.
    private var derived: [ClusterKey: (tag: UInt32, key: SymmetricKey)] = [:]

    /// - Parameter identity: the node itself. Its session must be chosen afresh at every start of the process.
    package init(keyring: Keyring, cluster: ClusterIdentity, identity: MemberIdentity) {
        self.keyring = keyring
        self.cluster = cluster
        self.identity = identity
    }

    /// The datagram of a packet: at most `Limits.datagramByteCount` bytes, different in every call.
    ///
    /// The packet's sender must be this node, and its `byteCount` within `GossipPacket.payloadByteCount`: both are the
    /// core's promise, and trap when broken.
    ///
    /// - Parameter other: another key of the ring, for somebody who has not got the first one yet.
    package mutating func seal(_ packet: GossipPacket, with other: ClusterKey? = nil) -> [UInt8] {
        precondition(
            packet.sender.id == identity.id && packet.sender.session == identity.session,
            "a packet is sealed by its sender")
        counter += 1
        let sender = EnvelopeSender(id: identity.id, session: identity.session)
        let source: ClusterKey =
            if let other, keyring.keys.contains(other), counter % Self.trialInterval != 0 { other } else {
                keyring.primary
            }
        let (keyTag, key) = derived[source] ?? (source.gossipTag, source.gossipKey(of: sender))
        derived[source] = (keyTag, key)
        let header = EnvelopeHeader(keyTag: keyTag, sender: sender, counter: counter)
        let head = header.bytes
        let box: AES.GCM.SealedBox
        do {
            let content: [UInt8] = try GossipCodec.message(packet, cluster: cluster).serializedBytes()
            box = try AES.GCM.seal(
                content, using: key, nonce: AES.GCM.Nonce(data: header.nonceBytes), authenticating: head)
        } catch {
            preconditionFailure("a packet of our own cannot be sealed: \(error)")
        }
        let datagram = head + box.ciphertext + box.tag
        precondition(datagram.count <= Limits.datagramByteCount, "a packet of \(datagram.count) bytes")
        return datagram
    }

    /// Now and then the first key is used all the same: whoever has it meanwhile shows that by using it, too.
    private static let trialInterval: UInt64 = 16

    /// Sends with the first key of that ring from now on. The counter goes on: a key that comes back meets new nonces.
    package mutating func replace(keyring: Keyring) {
        self.keyring = keyring
        derived = [:]
    }

    /// Sends as that identity from now on (a raised boot). The counter goes on.
    package mutating func replace(identity: MemberIdentity) {
        self.identity = identity
        derived = [:]
    }
}
