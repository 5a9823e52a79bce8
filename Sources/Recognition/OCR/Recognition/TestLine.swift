// A built-in line of block letters that every working model can read.

package enum TestLine {
    package static let text: String = "HELO THE LEFT"

    private static let rows: [String] = [
        "#   # ##### #      ###     ##### #   # #####    #     ##### ##### #####",
        "#   # #     #     #   #      #   #   # #        #     #     #       #  ",
        "#   # #     #     #   #      #   #   # #        #     #     #       #  ",
        "##### ####  #     #   #      #   ##### ####     #     ####  ####    #  ",
        "#   # #     #     #   #      #   #   # #        #     #     #       #  ",
        "#   # #     #     #   #      #   #   # #        #     #     #       #  ",
        "#   # ##### #####  ###       #   #   # #####    ##### ##### #       #  ",
    ]

    /// Grey pixels, row by row, with the line `margin` from the top left corner. It is 71 by 7 dots of `scale` pixels, and must fit.
    package static func pixels(width: Int, height: Int, scale: Int, margin: Int) -> [UInt8] {
        var pixels = [UInt8](repeating: 255, count: width * height)
        for y in 0..<rows.count * scale {
            let row = Array(rows[y / scale].utf8)
            for x in 0..<row.count * scale where row[x / scale] == UInt8(ascii: "#") {
                pixels[(margin + y) * width + margin + x] = 0
            }
        }
        return pixels
    }
}
