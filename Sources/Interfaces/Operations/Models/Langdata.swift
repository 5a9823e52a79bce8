// The word lists of Tesseract's langdata, for the languages in Latin script.

import OCR

enum Langdata {
    /// The names of the list of words, and of the list of pairs.
    static func files(of language: String) -> [String] {
        [language + LineModelFiles.wordsSuffix, language + LineModelFiles.pairsSuffix]
    }

    /// Those of `files` that are published.
    static func downloads(of language: String) -> [ModelDownload] {
        zip(files(of: language), checksums[language] ?? []).map {
            ModelDownload(url: "\(ModelDownload.github)\(revision)/\(language)/\($0)", sha256: $1)
        }
    }

    /// The languages in Latin script that a directory has models for. Blocks.
    static func languages(in tessdata: String) -> [String] {
        let models: [ModelProperties] = ModelDirectory.installed(in: tessdata).map {
            NamedModel($0, in: tessdata).properties
        }
        // The models of whole scripts have capitalised names.
        return Set(models.filter { $0.script == "Latin" && $0.base.first?.isLowercase == true }.map(\.base)).sorted()
    }

    private static let revision: String = "tesseract-ocr/langdata/bc528bf11370d6e469190a96e846b71c741425ba"
    /// The first 160 bits of the SHA-256 of each of `files`. The lists of `lat` and `mri` are left out, because they are
    /// in alphabetical order, and a rank stands for a frequency.
    private static let checksums: [String: [String]] = [
        "afr": ["a7f3e221a886e7065b6ed7d6e8af66b0f681154f", "ce03fb340fd33714a3776f8cb67b4a988c2c660b"],
        "aze": ["09d8ee0965e6b8432c35ced02760b201608c799b", "5e4713cea1704532b8480b7bc14077aa322e1b50"],
        "bos": ["61f0a20f60e36fc75f4d21dba2e1ca9a91b18e38", "5a3db0974e1fa869cf28a9ca96294d7dd96978e6"],
        "cat": ["1ada2d19e86da4f3b84c6dc7f288ba06878f35a0", "0804856e93e273406ab68fb85bffdde85fb05f49"],
        "ceb": ["a2a38f01899c93d9e676ad30deb5d6a288325697", "36544ba8e610085e5bd14e51ae5b65d71aad068a"],
        "ces": ["0c361a13f1c64c77748714eb74dce711491e2c7f", "bc5863f2f38e82dab752a275565a0a7c590d1ea8"],
        "cym": ["e76f87cd128910851ad0befc9345900fd9015465", "588b506d7d5d16074373a5e2815e913066a7796c"],
        "dan": ["6f741da598f77657d0a4a2fc15a0582d34b1bc40", "cf20374554afaa43b57438754cc003a8dd32a27d"],
        "deu": ["6abe6d7c3ea79dc376cb6bfa256d8afe27f1ccd5", "08c789efefbc4ba259873d2a4789515d2555b827"],
        "eng": ["5b46460dcb07577528de14cfd62e66773fb1c4e7", "a8d5b005870c89deed740958f948fbd000591817"],
        "enm": ["140ab145f63ab050bec8df6f98501a63e06b9e2c", "4c8e3708ed5d33a5aaef0ec7e55a5b54270727ac"],
        "epo": ["3797481b03fadf43b6f118dfb926663703c3314a", "3d81db3e0c7f7c4cf8defe3b723e8bd8abb84acd"],
        "est": ["d958d13f0218d02e52518657a7c729edaf51f480", "ec55612676b9d27a3330cb3f553e42bf3c86ae1e"],
        "eus": ["a59547d928a4a314bb8b5d2b4a6799e7465c3185", "f5b81bb08d416f8ee7862ccf2159e61b74a9141b"],
        "fin": ["fd47eb7f8dc50fe2e0096f10b7ef2f99a68c7392", "5d7dfb4661aa45324bb52402824fe31a56e86501"],
        "fra": ["aa3ce34aa34a7b9c826f7def66a6f3452f5cbbea", "a2d01a367610056f7ffe45e81ae5ec9ddda9d970"],
        "frm": ["7f0b5016ff648654ab9c943e4d926ceee3715efc", "affc1101ac385f9f39a127041f219ff90560bf3a"],
        "gle": ["10d4d5966ba036d0fa7806a9a2a4d3bd7e874a6b", "b8ce8b48179e190d2e45b1a539245e36d7379274"],
        "glg": ["a247719b3ca9e8a2d851403fd1d8325d2259b799", "e0b252f2faf59a136ade8c60f9e97098e395df9a"],
        "hat": ["6e028b0c7801596230c6d7477b75d51c40ca3693", "461326ec99902b4df961c26dafc15c30c608ed87"],
        "hrv": ["0908328435c72faa45ac9fe490c359025183b114", "d5a416aee23c17c96056f09ecbecc1ccced41e92"],
        "hun": ["1103083e4b8c9ef430efdc9b6636fa9fed98a0d7", "2ba73a1d2d32fca99b61c9f0839b2730a98c0a15"],
        "ind": ["46f805fd84c9a65a61df1a62f1447cee29a34334", "78ea040d3fca93122f7fa1e48bb7b4f00ff7a426"],
        "isl": ["49d0a677a98e3ac5868a5997c6effbc2c088ee80", "a166412db4d9f6ed9b21d4c8501614890da60af9"],
        "ita": ["7b1e91283fc7d22470d96894386347a9042f2c74", "65f3b0b10e47124e60ee67dd2024489b0dbf5e18"],
        "ita_old": ["8947f2155fd20c57ab72a13efe1d45110223d759", "48f3c5e38af1c8179f066cc6e0c64df1d4cd645c"],
        "jav": ["87056b56c67d6fbad040446ca3a8b97e74946df2", "beead4b20e0cf6cca9774e9a16a8211876e3ac45"],
        "kmr": ["210995940e64f6032367cad8a3ae90eae1efb949"],
        "lav": ["409fa20c92863d73c6e0657067e86d4483be2483", "e9a868dfd4d4da95f74b169ac8d4bfa101ac2ac5"],
        "lit": ["e5ec4394887695498ecff4afb2af3b9f67fd3c2b", "5cf2cd7a7a96139f0006d6af464b8824dfa55dea"],
        "mlt": ["a46794755b9c0fe5026d6b91fd7f9ca2670776dc", "646448ccf022340473e66b5cd5f55d2169e90342"],
        "msa": ["26e7d9c1f2621a7be226276393c039349a3ee8a5", "03cc987074a617258ad086f4ca6902514fa69fd3"],
        "nld": ["3c3f719bc5272414ac9c99b79333ea2e342b748e", "c31300fdde79f8fe8899f63be6030fcf136438d5"],
        "nor": ["ee87ea28c0c5a5a6bc4002e3cf90d40ee1189dac", "f4d2a30467045ec932a4933bab3c8d4887929be7"],
        "pol": ["9c8084be048d31aeb76d0279ffee9fd9a2748204", "d71f2a2b3569cd6280efa63d1ad95ef8b985c8c4"],
        "por": ["4ff86575b0e3dd46677d63e7032b381dfcaa9b3b", "ead64bdfce3464d6d175639b5276e1593e84b67a"],
        "ron": ["f5b08f5176c3232fe2b2c1c416ac6ea1595f0a99", "035c9e919ce32796474cc0a8c562ec0a5b0d58ef"],
        "slk": ["d268b43697c081dbf1624d63ddc8fa09d332fd07", "2db4b9939bd0a3fea3f9b9b5036c8b4719d3b214"],
        "slv": ["aa267ea6f680e43be100f065ed32ab7be396627f", "cd7e48c6bd9d54b33b6f6b2c7ae9df95b0d5812c"],
        "spa": ["56872fc83a16d35bdd84a2cf2a088e0c50be52d4", "b47f47bd99fed99e5efd67b8163461a23b9499bf"],
        "spa_old": ["c1c45a4dd3104ac224119071dc3c7dd4409b5c5f", "58948a075e239d2b511f39595517c3d3c03fe521"],
        "sqi": ["fd26125b7cbcb0e8ecea617eab9cffb2f4308977", "d85db2e3b933244f6ccbd554562113bcc435a61d"],
        "srp_latn": ["2807c7b995485ee61313c6160e491a4ec5fb1a56", "cb7878b64464862e6a36b2860c0d2d1afde3a1d1"],
        "swa": ["15de4ed7fb9c585b9f4f38e2f6845872f2f8976f", "0ae4202f8581f0b9e27763d113d7ff282efc5e85"],
        "swe": ["a9df763f90e8e7265bdc9ecb2e8c8a78aa2571c5", "b02b1366350db6b0184226f761c9660ae2db1c2d"],
        "tgl": ["344ca859ab968323d7e187a829ca0521c74c8e6b", "e2bfff93cb4ee1a809273efe2f96343544fa268b"],
        "tur": ["b44d5fa79f2f007525a77bdac28f2a5ca39162cf", "7364b97c380db6cae4c67eaed8b84d29951ce4d4"],
        "uzb": ["d00c44a71345abd60896f89a3b347f17d0ec94ca", "180783fb798336a67d0bc5c471a421929dc044b7"],
        "vie": ["a39e39a4d4f5ba8f14138fdfb391e4bba35c5b90", "38033fccbdf811f11b773cd90c0a04a81ca7ea24"],
    ]
}
