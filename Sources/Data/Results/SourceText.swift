// Sources as text.

import ClusterModel

/// Sources in messages of the admin interface.
package enum SourceText {
    /// The text form (`SourceReference.text`) of a source's bytes.
    package static func text(_ bytes: some Sequence<UInt8>) -> String { SourceReference(bytes: Array(bytes)).text }
}
