// The functions of CFastEngine in the place of Tesseract's slow ones.

import CTesseract
import ClusterModel

/// Makes Tesseract about four times faster in this process, with the same results to the byte. For worker processes: one
/// thread, one state.
package enum FastEngine {
    /// Redirects Tesseract's functions, which do their own work until `Recogniser.startFastEngine`. Once, before a sandbox forbids
    /// to change code.
    ///
    /// - Returns: why it cannot be done here; nil if it was.
    package static func prepare() -> String? { reason { ocr_fast_engine_prepare($0, $1) } }

    /// Uses the fast functions, or Tesseract's own, from the next page on. Only after `Recogniser.startFastEngine` has found them
    /// in order.
    package static func use(_ isFast: Bool) { ocr_fast_engine_use(isFast) }

    /// "AVX2"; nil where networks stay with Tesseract, because of the processor or of the models seen so far.
    package static var instructions: String? { ocr_fast_engine_instructions().map { String(cString: $0) } }

    static func reason(_ body: (UnsafeMutablePointer<CChar>?, Int) -> Bool) -> String? {
        var text = [CChar](repeating: 0, count: 300)
        return body(&text, text.count) ? nil : ImageDecoder.text(text)
    }
}

extension Recogniser {
    /// Compares the fast functions with Tesseract's own on a small page, and uses them if the results are the same. After
    /// `FastEngine.prepare`.
    ///
    /// - Parameter language: the specification with which the next page will be recognised, whose models then stay loaded;
    ///   nil if it is not known.
    /// - Returns: why Tesseract's own functions stay in use; nil if the fast ones are.
    package func startFastEngine(language: String?) -> String? {
        // "auto" names no model: pages decide.
        let wanted = language.flatMap { name in
            !LanguageSpecification.isAutomatic(name)
                && ModelDirectory.missing(specification: name, in: tessdata).isEmpty ? name : nil
        }
        let installed = ModelDirectory.installed(in: tessdata).sorted()
        guard let chosen = wanted ?? (installed.contains("eng") ? "eng" : installed.first) else {
            return "there is no model to compare it with"
        }
        do throws(Failure) {
            let engine = try engine(for: chosen, in: tessdata)
            defer { if wanted == nil { forget(engine) } }
            return engine.startFastFunctions()
        } catch {
            return error.text
        }
    }
}
