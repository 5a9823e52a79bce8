// Checks of recognition options against what this node has installed.

import ClusterModel
import NodeEngine
import NodeSupport

extension AdminService {
    /// Refuses a variable that Tesseract does not have: it would fail every job.
    func requireVariables(of profile: Profile) throws {
        guard let variable = InstalledLanguages.invalidVariable(in: profile) else { return }
        throw OperationError.refused(
            "variables", "Tesseract has no such variable, or it takes another value: \(variable)",
            hint: "tesseract --print-parameters lists them")
    }
}

extension HostNode {
    /// The language and profile with which this node's own workers would recognise a page. Throws if they cannot.
    package func recognition(language: String?, options: [String: String]) async throws -> (String, Profile) {
        var profile: Profile = try facts.defaultProfile.applying(options)
        profile.reader = nil
        try service.requireVariables(of: profile)
        if let complaint = service.own.languages.complaint(about: profile) {
            throw OperationError.refused("model-not-installed", complaint.message, hint: complaint.hint)
        }
        if profile.quality == .auto { profile.autoModels = service.own.languages.lineModels() }
        let reading = try await service.admissions.read(
            language: language ?? facts.defaultLanguage(for: profile), models: profile.models)
        if let complaint = reading.complaint { throw OperationError.missingLanguage(complaint) }
        return (reading.specification, profile)
    }
}
