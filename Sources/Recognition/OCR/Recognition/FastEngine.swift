// The functions of CFastEngine in the place of Tesseract's slow ones.

import CTesseract
import ClusterModel
import Glibc

/// Makes Tesseract about four times faster in this process, with the same results to the byte. For worker processes: one
/// thread, one state.
package enum FastEngine {
    /// Redirects Tesseract's functions, which do their own work until `Recogniser.startFastEngine`. Once, before a sandbox forbids
    /// to change code.
    ///
    /// - Returns: why it cannot be done here; nil if it was.
    package static func prepare() -> String? { reason { ocr_fast_engine_prepare($0, $1) } }

    /// Uses the fast functions, or Tesseract's own, from the next page on. Only after `Recogniser.startFastEngine` has found them
    /// correct.
    package static func use(_ isFast: Bool) { ocr_fast_engine_use(isFast) }

    /// "AVX2"; nil where networks stay with Tesseract, because of the processor or of the models seen so far.
    package static var instructions: String? { ocr_fast_engine_instructions().map { String(cString: $0) } }

    /// Whether the fast functions are known to give Tesseract's results with the variables and word lists of a profile.
    package static func isVerified(with profile: Profile) -> Bool {
        !profile.hasWordLists
            && TesseractVariables.pairs(in: profile.variables).allSatisfy {
                ocr_fast_engine_is_verified($0.name, $0.value)
            }
    }

    /// The records of the self-tests that this user's processes have passed. Reads a file, which a worker may not.
    package static func cachedSelfTests() -> String { text(owning: ocr_fast_engine_cached_self_tests()) }

    /// Adds a worker's record to them, if it is well-formed and the cache can be written.
    package static func cache(selfTest record: String) { ocr_fast_engine_cache_self_test(record) }

    fileprivate static func text(owning bytes: UnsafeMutablePointer<CChar>?) -> String {
        defer { free(bytes) }
        return bytes.map { String(cString: $0) } ?? ""
    }

    static func reason(_ body: (UnsafeMutablePointer<CChar>?, Int) -> Bool) -> String? {
        var text = [CChar](repeating: 0, count: 300)
        return body(&text, text.count) ? nil : ImageDecoder.text(text)
    }
}

/// How the self-test of the fast engine has ended.
package enum SelfTestOutcome: Hashable, Sendable {
    /// The fast functions are in use. The record is for `FastEngine.cache(selfTest:)`.
    case passed(record: String)
    /// They are in use, because an earlier process has passed the same test.
    case cached
    /// Tesseract's own functions stay in use.
    case failed(reason: String)
}

extension Recogniser {
    /// Compares the fast functions with Tesseract's own on a small page, and uses them if the results are the same. After
    /// `FastEngine.prepare`.
    ///
    /// - Parameters:
    ///   - language: the specification with which the next page will be recognised, whose models then stay loaded; nil if it
    ///     is not known.
    ///   - cachedSelfTests: those that need not run again.
    package func startFastEngine(language: String?, cachedSelfTests: String) -> SelfTestOutcome {
        // "auto" names no model: pages decide.
        let wanted = language.flatMap { name in
            !LanguageSpecification.isAutomatic(name)
                && ModelDirectory.missing(specification: name, in: tessdata).isEmpty ? name : nil
        }
        let installed = ModelDirectory.installed(in: tessdata).sorted()
        guard let chosen = wanted ?? (installed.contains("eng") ? "eng" : installed.first) else {
            return .failed(reason: "there is no model to compare it with")
        }
        if ocr_fast_engine_resume(tessdata, chosen, cachedSelfTests) { return .cached }
        do throws(Failure) {
            let engine = try engine(for: chosen, in: tessdata)
            defer { if wanted == nil { forget(engine) } }
            if let reason = engine.startFastFunctions() { return .failed(reason: reason) }
            return .passed(record: FastEngine.text(owning: ocr_fast_engine_record(tessdata, chosen)))
        } catch {
            return .failed(reason: error.text)
        }
    }
}
