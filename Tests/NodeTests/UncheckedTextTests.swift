// What a reader without scores may do to a page of which Tesseract was certain of no word.

import ClusterModel
@testable import NodeEngine
import Readers
import TestHarness
import Testing

@Suite(.computes) struct UncheckedTextTests {
    private let first = "The arbour master wrote a eter abost the light\n"
    private let right = "The harbour master wrote a letter about the light"

    private func page(_ confidence: Float, answer: String, score: Float? = nil) -> PageResult {
        var page = PageResult(
            text: first, confidence: confidence, wordCount: 9, width: 9, height: 9, dpi: 70, rotationDegrees: 0,
            isBlank: false)
        FallbackEngines.choose(
            PageReading(text: answer, confidence: score), of: "m", for: &page, FallbackRequest(certainWords: []))
        return page
    }

    @Test func `an empty answer replaces nothing`() { #expect(page(30, answer: "").text == first) }

    @Test func `a low-confidence page stays so unless the reader has a score of its own`() {
        #expect(page(30, answer: right).text == right + "\n" && page(30, answer: right).confidence == 30)
        #expect(page(30, answer: right, score: 97).confidence == 97)
    }

    @Test func `a legible text is replaced only by one that resembles it`() {
        #expect(page(54, answer: "Preheat the oven and add two eggs.").text == first)
        #expect(page(54, answer: right).text == right + "\n")
    }
}
