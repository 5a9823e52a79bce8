// Which language a text is in, by its smallest words.
//
// Confidences of Tesseract do not tell languages of one script apart: its dictionaries hold words of many, and the larger
// one wins. "der", "the", "les" do, also where letters with accents were misread.

enum FunctionWords {
    /// The score that shows the language of a text, of its distinct words and per word.
    private static let leastScore: Double = 3
    private static let leastShare: Double = 0.05

    /// How much speaks for each of some languages: each word counts as much as the fewer languages have it. 0 for a language
    /// whose words are not known here.
    ///
    /// - Parameter countsRepeats: false where nonsense or a list may repeat a few short words of some language.
    static func scores(of text: String, among languages: [String], countsRepeats: Bool = true) -> [Double] {
        var positions: [String: Int] = [:]
        for (position, language) in languages.enumerated() { positions[language] = position }
        var scores = [Double](repeating: 0, count: languages.count)
        for word in countsRepeats ? words(in: text) : Set(words(in: text)).sorted() {
            guard let owners = owners[word] else { continue }
            for owner in owners {
                if let position = positions[owner] { scores[position] += 1 / Double(owners.count) }
            }
        }
        return scores
    }

    /// The language of a text, if it has the function words of prose.
    static func language(of text: String) -> String? {
        let languages: [String] = lists.keys.sorted()
        guard let best = zip(languages, scores(of: text, among: languages)).max(by: { $0.1 < $1.1 }),
            best.1 >= leastShare * Double(text.count(where: \.isWhitespace)),
            scores(of: text, among: [best.0], countsRepeats: false)[0] >= leastScore
        else { return nil }
        return best.0
    }

    /// The same, if it is clearly none of some languages, of which at least one is known here.
    static func language(of text: String, otherThan own: [String]) -> String? {
        guard own.contains(where: has), let best = language(of: text), !own.contains(best) else { return nil }
        let scores: [Double] = scores(of: text, among: [best] + own)
        return scores.dropFirst().allSatisfy { scores[0] >= 2 * $0 } ? best : nil
    }

    /// Whether the words of a language are known here.
    static func has(_ language: String) -> Bool { lists[language] != nil }

    /// The words of a text in small letters without accents; ideographs one by one.
    static func words(in text: String) -> [String] {
        var words: [String] = []
        var word = ""
        func end() {
            if !word.isEmpty { words.append(word) }
            word = ""
        }
        for scalar in text.unicodeScalars {
            if (0x3400...0x9FFF).contains(scalar.value) {
                end()
                words.append(String(scalar))
            } else if scalar.properties.isAlphabetic || scalar.properties.generalCategory == .nonspacingMark {
                word += folded(scalar)
            } else {
                end()
            }
        }
        end()
        return words
    }

    private static func folded(_ scalar: Unicode.Scalar) -> String {
        if scalar.isASCII { return scalar.properties.lowercaseMapping }
        switch scalar.value {
        case 0x1EA0...0x1EB7: return "a"
        case 0x1EB8...0x1EC7: return "e"
        case 0x1EC8...0x1ECB: return "i"
        case 0x1ECC...0x1EE3: return "o"
        case 0x1EE4...0x1EF1: return "u"
        default:
            let small = scalar.properties.lowercaseMapping
            return plain[small] ?? small
        }
    }

    /// Letters without their accents.
    private static let plain: [String: String] = {
        let letters = [
            "a": "àáâãäåāăąǎ", "ae": "æ", "c": "çćĉċč", "d": "ďđð", "e": "èéêëēĕėęě", "g": "ĝğġģ", "h": "ĥħ",
            "i": "ìíîïĩīĭįı", "j": "ĵ", "k": "ķ", "l": "ĺļľŀł", "n": "ñńņň", "o": "òóôõöøōŏőơ", "oe": "œ",
            "r": "ŕŗř", "s": "śŝşšșſ", "ss": "ß", "t": "ţťŧț", "th": "þ", "u": "ùúûüũūŭůűųư", "w": "ŵ",
            "y": "ýÿŷ", "z": "źżž",
        ]
        var plain: [String: String] = [:]
        for (base, variants) in letters {
            for variant in variants { plain[String(variant)] = base }
        }
        return plain
    }()

    /// The languages that have a word, sorted.
    private static let owners: [String: [String]] = {
        var owners: [String: [String]] = [:]
        for (language, list) in lists.sorted(by: { $0.key < $1.key }) {
            for word in Set(words(in: list)) { owners[word, default: []].append(language) }
        }
        return owners
    }()

    /// Their most frequent small words, without accents where the script is Latin.
    private static let lists: [String: String] = [
        "afr":
            "die en van is het in te dat nie wat vir met om sy hy hulle ons was aan op deur sal kan maar ook as"
            + " toe na hierdie baie",
        "ara": "في من على إلى أن هذا هذه التي الذي كان عن مع ما لا ثم أو كل بين بعد قد لم",
        "bel": "і ў не на што ён з як але гэта яго па усё так яе было толькі яшчэ для ужо быў калі або яны яна ад да",
        "bul":
            "и в не на че той с как но това му от по се да са ще си още няма за вече беше когато или ако те тя"
            + " при след",
        "cat":
            "de la el que els les en un una per amb no es del al dels ser son com mes va aquest aquesta seva tot"
            + " pero quan molt fou sense",
        "ces":
            "na ze je se to do by jako za po ve jsem ale si pro jeho tak byl ktery nebo jsou podle pri jen od"
            + " jeste kdyz bylo bude mezi",
        "chi_sim": "这 们 国 来 时 会 说 对 为 个 过 学 开 还 没 后 与 发 经 长",
        "chi_tra": "這 們 國 來 時 會 說 對 為 個 過 學 開 還 沒 後 與 發 經 長",
        "cym":
            "yn yr ei ac ar wedi mae oedd gan ond eu nid fod hyn hwn am bod wrth ym roedd hefyd sydd gyda dros"
            + " pan hynny eich",
        "dan":
            "og at det er en til af de for som med der ikke han den var et har men jeg om fra blev sig havde kan"
            + " skal hun efter eller ogsaa",
        "deu":
            "der die und den das nicht von sich dem mit ist des ein auf eine als auch es an werden aus er sie"
            + " nach wird bei einer um am sind noch wie einem einen so zum war haben nur oder aber vor zur bis mehr"
            + " durch man sein wurde ihr ihre dass ich wir zu",
        "eng":
            "the of and to in that is was for it with as his on be at by had not are but from or have an they"
            + " which one you were all her she there would their we him been has when who will no more if out so"
            + " said what its about than into them can only other time this upon my",
        "est":
            "ja on ei et see ta kui oli aga mis ka ning oma selle siis nii kas tema nad olid mida kes seda veel"
            + " juba kuid olema ole",
        "eus":
            "eta da ez bat du dira zen zuen ere dute baina bere izan egin baino den duen hau horrek dituen beste"
            + " gero bezala oso",
        "fas": "در از به که این را با است برای آن یک خود تا بر بود شد می های شده او",
        "fin":
            "ja on ei se han oli etta mutta kun niin ovat joka hanen mika ole myos kuin sen tai nyt jos minun"
            + " sita siita viela olla",
        "fra":
            "de la le et les des en un du une que est pour qui dans par plus pas au sur ne se ce il sont avec ou"
            + " son aux cette ses mais comme on nous vous sa leur elle tout fait ete meme sans etre ont lui ces deux"
            + " je si bien",
        "gle": "an agus na ar ag is go bhi ni do le se si ata mar ach as sin seo nach bhfuil leis nuair aon iad fein",
        "glg":
            "de que o os as do da unha un en con non por para como mais se ao dos das foi era moi ou sua seu"
            + " tamen ata xa ela despois pola polo",
        "heb": "של את על לא הוא זה עם היא כי גם או אם כל אל היה אני מה יש",
        "hin": "के में की है और से का को इस कि हैं पर ने एक भी था यह जो नहीं तो",
        "hrv":
            "je se na da su za od sa kao ne ili ali koji to bi bio iz sve samo nije smo koja koje biti po te do"
            + " kako jer sto ga",
        "hun":
            "az es hogy nem is egy volt ez meg de csak mint ha mar vagy azt ki el minden annak kell mert olyan"
            + " ezt lehet arra majd igen",
        "ind":
            "yang dan di dengan untuk dari dalam tidak ini itu pada akan adalah ke oleh juga atau mereka sebagai"
            + " telah dapat kepada karena lebih saya bahwa ada kita",
        "isl":
            "og ad sem er var til ekki med um hann thad en af thvi fyrir ser hafa fra hun eru hafdi voru eda vid"
            + " thess",
        "ita":
            "di che la il un in per una del non sono da con le si dei al alla della come ma gli piu nel anche ha"
            + " lo se delle questo era suo sua dal essere quello nella molto cui quando io mi e stato fu",
        "lat":
            "et in est ad non cum ut ex sunt quod qui si ab sed quae per de aut enim esse eius hoc autem atque"
            + " nec id quam etiam vel sub quid ac pro quo nunc tibi haec tamen ne erat omnia quoque hic",
        "lav": "un ir ar no par ka uz tas bet vai nav bija kas pie tika ta lai ari kad pec tikai vina sava gan ja",
        "lit":
            "ir kad yra su is tai bet buvo kaip jis ne nuo apie jo dar ar del savo jau tik per labai tas jie ji"
            + " buti",
        "mar": "आणि आहे या च्या मध्ये हे ते तो ती केले होते आहेत नाही त्या एक व हा पण झाले",
        "mkd": "и во не на дека тој со како но тоа го од по се да ќе уште нема за веќе беше кога или ако тие таа што",
        "nep": "र छ को मा का ले लाई यो पनि छन् भने गर्न एक हो भएको तथा थियो गरेको",
        "nld":
            "de van het een en in is dat op te zijn met voor niet die aan er om ook als maar dan door bij naar"
            + " uit ze was hij wordt heeft worden tot werd over hun deze nog wel geen kan meer ik dit zich hebben",
        "nor":
            "og det er som til av en pa for med at har ikke den de han var et fra om men seg ble jeg skal kan vi"
            + " hun etter eller vil ved sa",
        "pol":
            "nie to sie na ze do jest jak ale tak co od po za jego przez dla tego byl ich jej tym tylko ktory"
            + " ktore czy juz przy bylo oraz moze",
        "por":
            "de que do da em um para com nao uma os no se na por mais as dos como mas ao ele das seu sua ou"
            + " quando muito nos ja tambem so pelo pela ate isso ela entre depois sem mesmo aos seus quem foi sao"
            + " era ser",
        "ron":
            "si de in la cu nu pe un ce din care sa este mai se au pentru ca era fost dar lui sunt fi cel acest"
            + " prin dupa cand despre intre numai",
        "rus":
            "и в не на что он с как но это его из по все так ее бы было только мне меня еще нет для уже был когда"
            + " или если они она от",
        "slk":
            "na sa je ze to do ako za po si ale pre jeho tak bol ktory alebo su podla pri len od este ked bolo"
            + " bude medzi aj som nie vsak",
        "slv":
            "je in na se so da za ne ki ga pa bi kot ali po od pri tudi kako bil ni le kar smo iz ter bila bo vse"
            + " tako",
        "spa":
            "de la que el en los se del las un por con no una su para es al lo como mas pero sus le ya este si"
            + " porque esta entre cuando muy sin sobre tambien me hasta hay donde quien desde todo nos durante fue"
            + " era ha sido son yo eso",
        "sqi": "dhe te ne qe per nje me se nga ka eshte u si por do nuk ishte kjo ky keto kishte edhe kur ai mund",
        "srp":
            "и у не на да је се као али то га из по све тако био само још нема за већ кад или ако они она од су"
            + " што",
        "swe":
            "och att det som en pa ar av for med till den har de inte om ett han men var jag sig fran vi sa kan"
            + " nar hon eller ut skulle hade vid efter",
        "tur":
            "ve bir bu da de icin ile cok ne daha gibi olarak var kadar ama sonra en oldugu olan onun ki diye ben"
            + " degil her ise ya",
        "ukr":
            "і в не на що він з як але це його із по все так її було тільки мені ще немає для вже був коли або"
            + " якщо вони вона від та до",
        "urd": "کے میں کی ہے اور سے کا کو اس کہ ہیں پر نے ایک بھی تھا یہ جو ان",
        "vie": "va cua la cac mot trong duoc nguoi khong cho voi nhung khi den tu nay da co nhu tai ve cung",
        "yid": "און די דער אין איז פון ניט צו דאָס האָט איך אַז מיט זיך אַ נישט",
    ]
}
