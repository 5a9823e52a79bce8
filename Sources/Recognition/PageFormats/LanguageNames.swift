// ISO 639 codes and names of languages. Those with a Tesseract model have their names in English, German, French, Spanish,
// Italian, Portuguese, Dutch and the language itself; the others only in English.
//
// The names are those of the Unicode Common Locale Data Repository (CLDR, see NOTICE), in lower case and with a few aliases.
// The table stands in for `Locale.localizedString(forLanguageCode:)`, so that the program does not link ICU.

import ClusterModel

/// Looks languages up by their codes and names.
package enum LanguageNames {
    /// The three-letter code for itself and for its two-letter code.
    package static let codes: [String: String] = Dictionary(
        rows.flatMap { row in row.codes.map { ($0, row.codes[0]) } }, uniquingKeysWith: { first, _ in first })

    /// The tag of BCP 47 for a model, such as "de" for `deu_latf`; nil for that of a script, or of no known language.
    static func tag(ofModel name: String) -> String? { tags[String(name.prefix(while: \.isLetter))] }

    private static let tags: [String: String] = Dictionary(
        [("frk", "de"), ("chi", "zh")] + rows.map { ($0.codes[0], $0.codes.dropFirst().first ?? $0.codes[0]) },
        uniquingKeysWith: { first, _ in first })

    /// Each language, with its three-letter code first.
    package static var rows: [(codes: [String], names: [String])] {
        table.split { $0 == "\n" || $0 == ";" }.map { row in
            let parts: [Substring] = row.split(separator: ":")
            return (parts[0].split(separator: " ").map(String.init), parts[1].split(separator: ",").map { $0.trimmed })
        }
    }

    private static let table: String = """
        afr af: afrikaans, africâner
        amh am: amharic, amharisch, amharique, amárico, amhaars, አማርኛ
        ara ar: arabic, arabisch, arabe, arabo, العربية
        asm as: assamese, assamesisch, assamais, asamés, assamês, assamees, অসমীয়া
        aze az: azerbaijani, aserbaidschanisch, azerbaïdjanais, azerbaiyano, azerbaigiano, azerbaijano, azerbeidzjaans, azərbaycan
        bel be: belarusian, belarussisch, weißrussisch, biélorusse, bielorruso, bielorusso, bielorrusso, беларуская
        ben bn: bengali, bangla, bengalisch, bengalese, bengaals, বাংলা
        bod bo: tibetan, tibetisch, tibétain, tibetano, tibetaans, བོད་སྐད་
        bos bs: bosnian, bosnisch, bosniaque, bosnio, bosniaco, bosanski
        bre br: breton, bretonisch, bretone, bretão, bretons, brezhoneg
        bul bg: bulgarian, bulgarisch, bulgare, búlgaro, bulgaars, български
        cat ca: catalan, katalanisch, catalano, catalão, catalaans, català
        ceb: cebuano
        ces cs: czech, tschechisch, tchèque, checo, ceco, tcheco, tsjechisch, čeština
        chr: cherokee, cheroqui, ꮳꮃꭹ
        cos co: corsican, korsisch, corse, corso, corsicaans, corsu
        cym cy: welsh, walisisch, gallois, galés, gallese, cymraeg
        dan da: danish, dänisch, danois, danés, danese, dinamarquês, deens, dansk
        deu de: german, deutsch, allemand, alemán, tedesco, alemão, duits
        div dv: divehi, dhivehi, maldivien
        dzo dz: dzongkha, dzonga, རྫོང་ཁ
        ell el: greek, griechisch, grec, griego, greco, grego, grieks, ελληνικά
        eng en: english, englisch, anglais, inglés, inglese, engels
        enm: middle english, mittelenglisch, moyen anglais, inglés medio, inglese medio, middelengels
        epo eo: esperanto
        est et: estonian, estnisch, estonien, estonio, estone, estoniano, estisch, eesti
        eus eu: basque, baskisch, euskera, basco, euskara
        fao fo: faroese, färöisch, féroïen, feroés, faeröers, føroyskt
        fas fa: persian, persisch, persan, persa, persiano, perzisch, فارسی
        fil: filipino, filippino, filipijns
        fin fi: finnish, finnisch, finnois, finés, finlandese, finlandês, fins, suomi
        fra fr: french, französisch, français, francés, francese, frans
        frm: middle french, mittelfranzösisch, moyen français, francés medio, francese medio, middelfrans
        fry fy: western frisian, westfriesisch, frison occidental, frisone occidentale, frísio ocidental, fries, frysk
        gla gd: scottish gaelic, gälisch (schottland), gaélique écossais, gaélico escocés, gaelico scozzese, schots-gaelisch, gàidhlig
        gle ga: irish, irisch, irlandais, irlandés, irlandese, iers, gaeilge
        glg gl: galician, galicisch, galicien, gallego, galiziano, galego
        grc: ancient greek, altgriechisch, grec ancien, griego antiguo, greco antico, grego arcaico, oudgrieks
        guj gu: gujarati, goudjarati, guyaratí, guzerate, ગુજરાતી
        hat ht: haitian creole, haiti-kreolisch, créole haïtien, criollo haitiano, creolo haitiano, haitiano, haïtiaans creools
        heb he iw: hebrew, hebräisch, hébreu, hebreo, ebraico, hebraico, hebreeuws, עברית
        hin hi: hindi, हिन्दी
        hrv hr: croatian, kroatisch, croate, croata, croato, hrvatski
        hun hu: hungarian, ungarisch, hongrois, húngaro, ungherese, hongaars, magyar
        hye hy: armenian, armenisch, arménien, armenio, armeno, armeens, հայերեն
        iku iu: inuktitut
        ind id in: indonesian, indonesisch, indonésien, indonesio, indonesiano, indonesia
        isl is: icelandic, isländisch, islandais, islandés, islandese, ijslands, íslenska
        ita it: italian, italienisch, italien, italiano, italiaans
        jav jv: javanese, javanisch, javanais, javanés, giavanese, javaans, jawa
        jpn ja: japanese, japanisch, japonais, japonés, giapponese, japans, 日本語
        kan kn: kannada, canarés, canarim, ಕನ್ನಡ
        kat ka: georgian, georgisch, géorgien, georgiano, ქართული
        kaz kk: kazakh, kasachisch, kazajo, kazako, cazaque, kazachs, қазақ тілі
        khm km: khmer, jemer, ខ្មែរ
        kir ky: kyrgyz, kirgisisch, kirghize, kirguís, kirghiso, quirguiz, kirgizisch, кыргызча
        kor ko: korean, koreanisch, coréen, coreano, koreaans, 한국어
        kur ku: kurdish, kurdisch, kurde, kurdo, curdo, koerdisch, kurdî, kurdî (kurmancî)
        lao lo: lao, laotisch, laosiano, laotiaans, ລາວ
        lat la: latin, latein, latino, latim, latijn
        lav lv: latvian, lettisch, letton, letón, lettone, letão, lets, latviešu
        lit lt: lithuanian, litauisch, lituanien, lituano, litouws, lietuvių
        ltz lb: luxembourgish, luxemburgisch, luxembourgeois, luxemburgués, lussemburghese, luxemburgs, lëtzebuergesch
        mal ml: malayalam, malayálam, malaiala, മലയാളം
        mar mr: marathi, maratí, मराठी
        mkd mk: macedonian, mazedonisch, macédonien, macedonio, macedone, macedonisch, македонски
        mlt mt: maltese, maltesisch, maltais, maltés, maltees, malti
        mon mn: mongolian, mongolisch, mongol, mongolo, mongools, монгол
        mri mi: maori
        msa ms: malay, malaiisch, malais, malayo, malese, malaio, maleis, melayu
        mya my: burmese, birmanisch, birman, birmano, birmanês, birmaans, မြန်မာ
        nep ne: nepali, nepalesisch, népalais, nepalese, nepalês, nepalees, नेपाली
        nld nl: dutch, niederländisch, néerlandais, neerlandés, olandese, holandês, nederlands
        nno nn: norwegian nynorsk, norwegisch (nynorsk), norvégien nynorsk, noruego nynorsk, norvegese nynorsk, norsk nynorsk
        nob nb: norwegian bokmål, norwegisch (bokmål), norvégien bokmål, noruego bokmal, norvegese bokmål, norsk bokmål
        nor no: norwegian, norwegisch, norvégien, noruego, norvegese, norueguês, noors, norsk
        oci oc: occitan, okzitanisch, occitano, occitânico, occitaans
        ori or: odia, oriya, oriá, ଓଡ଼ିଆ
        pan pa: punjabi, pendjabi, punyabí, panjabi, ਪੰਜਾਬੀ
        pol pl: polish, polnisch, polonais, polaco, polacco, polonês, pools, polski
        por pt: portuguese, portugiesisch, portugais, portugués, portoghese, portugees
        pus ps: pashto, paschtu, pachto, pastún, pasjtoe, پښتو
        que qu: quechua, quíchua, runasimi
        ron ro mo: romanian, rumänisch, roumain, rumano, rumeno, romeno, roemeens, română
        rus ru: russian, russisch, russe, ruso, russo, русский
        san sa: sanskrit, sánscrito, sanskriet, संस्कृत भाषा
        sin si: sinhala, singhalesisch, cingalais, cingalés, singalese, singalees, සිංහල
        slk sk: slovak, slowakisch, slovaque, eslovaco, slovacco, slowaaks, slovenčina
        slv sl: slovenian, slowenisch, slovène, esloveno, sloveno, sloveens, slovenščina
        snd sd: sindhi, sindi, سنڌي
        spa es: spanish, spanisch, espagnol, español, spagnolo, espanhol, spaans
        sqi sq: albanian, albanisch, albanais, albanés, albanese, albanees, shqip
        srp sr: serbian, serbisch, serbe, serbio, serbo, sérvio, servisch, српски
        sun su: sundanese, sundanesisch, soundanais, sundanés, soendanees, basa sunda
        swa sw: swahili, suaheli, suajili, suaíli, kiswahili
        swe sv: swedish, schwedisch, suédois, sueco, svedese, zweeds, svenska
        syr: syriac, syrisch, syriaque, siriaco, ܣܘܪܝܝܐ
        tam ta: tamil, tamoul, தமிழ்
        tat tt: tatar, tatarisch, tártaro, tataro, tataars, татар
        tel te: telugu, télougou, తెలుగు
        tgk tg: tajik, tadschikisch, tadjik, tayiko, tagico, tadjique, tadzjieks, тоҷикӣ
        tgl tl: tagalog, tagalo
        tha th: thai, thailändisch, tailandés, thailandese, ไทย
        tir ti: tigrinya, tigrigna, tigriña, tigrino, tigrínia, ትግርኛ
        ton to: tongan, tongaisch, tongien, tongano, tonganês, tongaans, lea fakatonga
        tur tr: turkish, türkisch, turc, turco, turks, türkçe
        uig ug: uyghur, uigurisch, ouïghour, uigur, uiguro, oeigoers, ئۇيغۇرچە
        ukr uk: ukrainian, ukrainisch, ukrainien, ucraniano, ucraino, oekraïens, українська
        urd ur: urdu, ourdou, اردو
        uzb uz: uzbek, usbekisch, ouzbek, uzbeko, uzbeco, uzbeque, oezbeeks, o‘zbek
        vie vi: vietnamese, vietnamesisch, vietnamien, vietnamita, vietnamees, tiếng việt
        yid yi ji: yiddish, jiddisch, yidis, iídiche, ייִדיש
        yor yo: yoruba, iorubá, èdè yorùbá
        zho zh: chinese, chinesisch, chinois, chino, cinese, chinês, chinees, 中文
        aar aa: afar; abk ab: abkhazian; aka ak: akan; arg an: aragonese; ava av: avaric; ave ae: avestan; aym ay: aymara
        bak ba: bashkir; bam bm: bambara; bis bi: bislama; cha ch: chamorro; che ce: chechen; chu cu: church slavic
        chv cv: chuvash; cor kw: cornish; cre cr: cree; ewe ee: ewe; fij fj: fijian; ful ff: fula; glv gv: manx; grn gn: guarani
        hau ha: hausa; her hz: herero; hmo ho: hiri motu; ibo ig: igbo; ido io: ido; iii ii: sichuan yi; ile ie: interlingue
        ina ia: interlingua; ipk ik: inupiaq; kal kl: kalaallisut; kas ks: kashmiri; kau kr: kanuri; kik ki: kikuyu
        kin rw: kinyarwanda; kom kv: komi; kon kg: kongo; kua kj: kuanyama; lim li: limburgish; lin ln: lingala
        lub lu: luba-katanga; lug lg: ganda; mah mh: marshallese; mlg mg: malagasy; nau na: nauru; nav nv: navajo
        nbl nr: south ndebele; nde nd: north ndebele; ndo ng: ndonga; nya ny: nyanja; oji oj: ojibwa; orm om: oromo
        oss os: ossetic; pli pi: pali; roh rm: romansh; run rn: rundi; sag sg: sango; sme se: northern sami; smo sm: samoan
        sna sn: shona; som so: somali; sot st: southern sotho; srd sc: sardinian; ssw ss: swati; tah ty: tahitian
        tsn tn: tswana; tso ts: tsonga; tuk tk: turkmen; twi tw: twi; ven ve: venda; vol vo: volapük; wln wa: walloon
        wol wo: wolof; xho xh: xhosa; zha za: zhuang; zul zu: zulu; kmr: kurmanji; tlh: klingon
        """
}
