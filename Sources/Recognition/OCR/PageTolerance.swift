// One bad page of a file costs that page: which failures are a page's own.

import ClusterModel

/// What may keep a page of several from being read without failing the others.
package struct PageTolerance: Sendable {
    /// Whether the job has failed before for a reason that may pass: then a page for which memory is lacking is given up, too.
    package var isRepeated: Bool
    /// Pages that are not to be tried, by their numbers in the file.
    package var lostPages: [Int: Failure]

    package init(isRepeated: Bool = false, lostPages: [Int: Failure] = [:]) {
        self.isRepeated = isRepeated
        self.lostPages = lostPages
    }

    /// Whether a failure is that of the page, and no other attempt would help.
    func allows(_ failure: Failure, of number: Int) -> Bool {
        if lostPages[number] != nil { return true }
        return switch failure.code {
        case .undecodable, .unsupportedFormat, .tooManyPixels, .timeout: true
        case .outOfMemory, .engineError: isRepeated
        default: false
        }
    }
}
