// The files that `node models install` gets from their publishers.

import ClusterModel
import ObjectStorage
import OCR
import Results

/// One of PaddlePaddle's PP-OCRv6 models on Hugging Face.
struct PublishedModel: Sendable {
    let name: String
    let commit: String
    let sha256: String
    /// Of a recogniser's inference.yml.
    var descriptionSHA256: String?

    static let tiny: PublishedModel = PublishedModel(
        name: "tiny_rec", commit: "2612ab37152ae0a677521bae4e1e3d4fb4cf7c30",
        sha256: "9ef676d6ed3c88256a2d92c640c44f25b0c40947e111b14b8be8f594091563e6",
        descriptionSHA256: "66170210bad538e83fff3c4a3867e547d6bf20b50d64b20347c4b913f3034ea1")
    static let small: PublishedModel = PublishedModel(
        name: "small_rec", commit: "b8f84f0b80c529de40b4fbb3544b84fa7233a513",
        sha256: "5435fd747c9e0efe15a96d0b378d5bd157e9492ed8fd80edf08f30d02fa24634",
        descriptionSHA256: "ab078671bb49f06228eadccd34f1bb501e157f7a047095ffb943ba81512c77d1")
    static let detector: PublishedModel = PublishedModel(
        name: "small_det", commit: "28fe5895c24fd108c19eb3e8479f4ab385fbfc62",
        sha256: "d73e0058b7a8086bbd57f3d10b8bcd4ff95363f67e06e2762b5e814fe9c9410e")

    /// The ONNX file, and the description of a recogniser, which has its characters.
    ///
    /// - Parameter environment: `HF_ENDPOINT` names a mirror of Hugging Face.
    func files(_ environment: [String: String]) -> (network: ModelDownload, description: ModelDownload) {
        let mirror: String = environment["HF_ENDPOINT"] ?? ""
        let hub: String =
            mirror.isEmpty ? "https://huggingface.co" : mirror.hasSuffix("/") ? String(mirror.dropLast()) : mirror
        let folder: String = "\(hub)/PaddlePaddle/PP-OCRv6_\(name)_onnx/resolve/\(commit)"
        return (
            ModelDownload(url: folder + "/inference.onnx", sha256: sha256),
            ModelDownload(url: folder + "/inference.yml", sha256: descriptionSHA256)
        )
    }
}

/// A published file.
struct ModelDownload: Sendable {
    let url: String
    /// Its SHA-256, or the start of that. Nil where only the commit in the URL is pinned.
    let sha256: String?

    static let github: String = "https://raw.githubusercontent.com/"

    var name: String { String(url.split(separator: "/").last ?? "") }

    /// Microsoft's wheel for this processor, in the version of Readers/Paddle/requirements.txt.
    #if arch(arm64)
        static let runtime = ModelDownload(
            url:
                "https://files.pythonhosted.org/packages/b7/30/103820b32e9dc1d1fcfc5b519fd2de5bd699d25a25895caf5d726350d1b5/"
                + "onnxruntime-1.32.0-cp311-cp311-manylinux_2_28_aarch64.whl",
            sha256: "2303372a85299b6757b0e11e1cbf13e410ddf7e10c37f4b37e99d1c90e7daf7c")
    #else
        static let runtime = ModelDownload(
            url:
                "https://files.pythonhosted.org/packages/1d/46/e6f356c9539d2eed44126de3421a81e217da2ad91b22dc11b379cb1e384f/"
                + "onnxruntime-1.32.0-cp311-cp311-manylinux_2_28_x86_64.whl",
            sha256: "5a34fc4dfeb5a7b4a74c95dcba1e773d722abda720b474edf1b0c419dc6d163d")
    #endif

    /// A model of tessdata_fast or tessdata_best 4.1.0. Debian and Ubuntu package the same version of tessdata_fast.
    /// Or a contributed model; throws `OperationError` if the set does not have that.
    static func tessdata(_ language: String, of set: Profile.ModelSet) throws -> ModelDownload {
        if let model = ContributedModel.named(language) {
            guard set == .fast else {
                throw OperationError(
                    "\(language) can be downloaded only as a fast model",
                    hint: "run `node models install fast \(language)`")
            }
            return ModelDownload(
                url: ModelDirectory.path(of: model.publishedName, in: github + model.revision), sha256: model.sha256)
        }
        let commit: String =
            set == .best
            ? "tessdata_best/e2aad9b983032bb1beff9133104a67cdbb87ca4d"
            : "tessdata_fast/65727574dfcd264acbb0c3e07860e4e9e9b22185"
        let folder: String = github + "tesseract-ocr/" + commit
        let name: String = ModelDirectory.publishedName(of: language)
        return ModelDownload(url: ModelDirectory.path(of: name, in: folder), sha256: nil)
    }

    /// The verified bytes. Throws `OperationError`.
    ///
    /// - Parameter isOptional: a file that the publisher does not have is no error, and has no bytes.
    func fetch(with client: StoreClient, isOptional: Bool = false) async throws -> [UInt8] {
        var bytes: [UInt8] = []
        do throws(StoreError) {
            let transfer: ObjectTransfer = try client.file(SourceReference(path: url), expected: nil)
            _ = try await transfer.open()
            while let piece = try await transfer.next() {
                bytes += piece
                guard bytes.count <= LineModelFiles.byteLimit else {
                    throw StoreError(.tooLarge, "\(name) is larger than \(LineModelFiles.byteLimit >> 20) MiB")
                }
            }
        } catch {
            if isOptional, error.kind == .missing { return [] }
            // The text of a refusal has advice that is meant for the sources of jobs.
            let reason: String =
                error.kind == .denied ? "\(SourceReference(path: url).withoutSecrets.text) was refused" : error.text
            throw OperationError(
                "the download failed: \(reason)",
                hint: error.kind == .missing
                    ? "check the name"
                    : "check the network and HTTPS_PROXY, or download the file elsewhere and use --from DIR")
        }
        try verify(bytes)
        return bytes
    }

    /// Throws `OperationError` unless the bytes are the pinned ones.
    func verify(_ bytes: [UInt8]) throws {
        guard let sha256, case let found = StreamDigest.sha256(of: bytes), !found.hasPrefix(sha256) else { return }
        throw OperationError(
            "\(name) has the SHA-256 \(found) instead of \(sha256)",
            hint: "it is damaged or was replaced; download it again")
    }

}
