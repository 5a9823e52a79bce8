// The product's version. This is the only place that defines it; scripts/version.sh reads it from here.

import CShims

/// The version of this program, in Semantic Versioning's format.
package enum BuildVersion {
    /// The release that this source tree is, or is going to be.
    package static let release: String = "0.5.0"

    /// The release and the commit, such as "0.4.0+1a2b3c4". Builds that record no commit report the release alone.
    package static let text: String = {
        let commit = String(cString: build_commit())
        return commit.isEmpty ? release : "\(release)+\(commit)"
    }()
}
