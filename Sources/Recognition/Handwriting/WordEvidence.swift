// The probability that a word is right (docs/guides/handwriting.md#confidences).

import Glibc

/// The inputs of a logistic regression that was fitted on the scoreboard's tuning pages.
struct WordEvidence {
    /// Its share of the probability of all readings of its frames.
    let share: Float
    /// The mean probability that the network gave to the characters in them.
    let peak: Float
    /// Whether it is a number, or in a word list.
    let isKnown: Bool

    var chance: Float { 1 / (1 + expf(4.05 - 2.99 * share * share - 2.17 * peak - (isKnown ? 1.81 : 0))) }

    /// The probability of another reading that has such a share.
    static func chance(ofRival share: Float) -> Float { 0.16 * share.squareRoot() }
}
