// What browsers load besides the answers. The files are in the binary (Package.swift: `embedInCode`).

struct StaticFile: Sendable {
    let type: String
    let body: [UInt8]

    /// The document of all pages; its modules fill it by the address.
    ///
    /// - Parameter program: the name of this program in commands.
    static func shell(program: String) -> StaticFile {
        let document = String(decoding: PackageResources.shell_html, as: UTF8.self)
        return StaticFile(
            type: "text/html; charset=utf-8", body: Array(document.replacing("PROGRAM", with: program).utf8))
    }

    /// Asks for a token.
    ///
    /// - Parameter isWrong: says that the last one opened nothing.
    static func login(program: String, isWrong: Bool) -> StaticFile {
        let document = String(decoding: PackageResources.login_html, as: UTF8.self).replacing("PROGRAM", with: program)
        let shown: String = isWrong ? document.replacing(" hidden", with: "") : document
        return StaticFile(type: "text/html; charset=utf-8", body: Array(shown.utf8))
    }

    /// By the last part of their address, `/assets/NAME`.
    static let assets: [String: StaticFile] = [
        "style.css": StaticFile(type: "text/css; charset=utf-8", body: PackageResources.style_css),
        "icon.svg": StaticFile(type: "image/svg+xml", body: PackageResources.icon_svg),
        "main.js": script(PackageResources.main_js),
        "dom.js": script(PackageResources.dom_js),
        "ask.js": script(PackageResources.ask_js),
        "overview.js": script(PackageResources.overview_js),
        "batch.js": script(PackageResources.batch_js),
        "page.js": script(PackageResources.page_js),
        "lists.js": script(PackageResources.lists_js),
        "nodes.js": script(PackageResources.nodes_js),
        "review.js": script(PackageResources.review_js),
        "chart.js": script(PackageResources.chart_js),
        "files.js": script(PackageResources.files_js),
        "upload.js": script(PackageResources.upload_js),
        "viewer.js": script(PackageResources.viewer_js),
        "editor.js": script(PackageResources.editor_js),
    ]

    private static func script(_ bytes: [UInt8]) -> StaticFile {
        StaticFile(type: "text/javascript; charset=utf-8", body: bytes)
    }
}
