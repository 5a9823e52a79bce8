// What browsers load besides the answers. The files are in the binary (Package.swift: `embedInCode`).

import Hummingbird

enum StaticFile {
    /// The document of all pages; its modules fill it by the address.
    ///
    /// - Parameter program: the name of this program in commands.
    static func shell(program: String) -> Response {
        let document = String(decoding: PackageResources.shell_html, as: UTF8.self)
        return Response(Array(document.replacing("PROGRAM", with: program).utf8), type: "text/html; charset=utf-8")
    }

    /// Asks for a token.
    ///
    /// - Parameter isWrong: says that the last one opened nothing.
    static func login(program: String, isWrong: Bool) -> Response {
        let document = String(decoding: PackageResources.login_html, as: UTF8.self).replacing("PROGRAM", with: program)
        let shown: String = isWrong ? document.replacing(" hidden", with: "") : document
        return Response(Array(shown.utf8), type: "text/html; charset=utf-8", status: .unauthorized)
    }

    /// By the last part of their address, `/assets/NAME`.
    static let assets: [String: Response] = [
        "style.css": Response(PackageResources.style_css, type: "text/css; charset=utf-8"),
        "icon.svg": Response(PackageResources.icon_svg, type: "image/svg+xml"),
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

    private static func script(_ bytes: [UInt8]) -> Response {
        Response(bytes, type: "text/javascript; charset=utf-8")
    }
}
