// A call between nodes as a type, so that one path serves them all.

package import GRPCCore
package import SwiftProtobuf

/// A call that `Protos/peer.proto` declares: what is asked, what is answered, and its name on the wire. Generated with the
/// messages, one for each `rpc`.
package protocol PeerCall: Sendable {
    associatedtype Input: Message
    associatedtype Output: Message
    static var descriptor: MethodDescriptor { get }
}

/// All calls between nodes: `PeerMethod.LookUp`, …
package typealias PeerMethod = Ocr_V1_Peer.Method
