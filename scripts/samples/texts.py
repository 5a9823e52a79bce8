"""The text of every generated page. It was written for this project; the town and its records are fictional."""
# ruff: noqa: RUF001 - the letters of other scripts are meant as they are.

LETTER_HEAD = ["Kingsbridge Harbour Office", "Customs Quay, 14 March 1923"]
LETTER = """\
To the Secretary of the Lighthouse Board

Dear Secretary,

The storm of last Tuesday carried away forty feet of the northern breakwater, together with the iron ladder and two \
of the mooring rings. No vessel was lost, although the evening ferry had to wait outside the bar until the tide turned.

Our mason has examined the foundations at low water. He finds them sound, and believes that the wall can be rebuilt \
before the herring season if the granite is ordered this month. His estimate comes to 1,260 pounds, including labour \
and the hire of a steam crane.

Until the work is finished we shall show a fixed red lantern at the end of the remaining wall. Please publish this \
change in your next notice to mariners, and let us know whether the Board will bear a share of the cost.

Yours faithfully,

The Harbour Master"""

NOTICE = """\
The reading room will be closed on Monday while the shelves are painted. Books that are due on that day may be \
returned until Friday without a fine.

Maps and newspapers have been moved to the second floor. Please ask at the desk if you need help to find them."""

REPORT_HEAD = "Annual Report of the Waterworks"
REPORT = """\
The new reservoir above the mill was filled for the first time in April. It holds enough water to supply the town for \
ninety days, and it has already proved its worth during the dry weeks of August, when the river fell lower than \
anyone could remember.

Eleven miles of pipe were inspected during the year. Most of the leaks were found in the oldest streets near the \
market, where the mains lie close to the surface and suffer from frost and heavy carts. The committee recommends that \
these be replaced in stages, beginning with the lower end of Bridge Street.

The table on the next page shows the rainfall, the quantity pumped and the cost of coal for each month."""

TABLE_HEAD = "Rainfall and Pumping by Month"
TABLE = [
    ("Month", "Rainfall", "Gallons", "Coal"),
    ("January", "4.12", "812,400", "61.50"), ("February", "3.48", "745,900", "57.25"),
    ("March", "2.95", "803,150", "60.75"), ("April", "2.31", "829,600", "62.00"),
    ("May", "1.87", "904,250", "68.40"), ("June", "1.26", "987,300", "74.10"),
    ("July", "0.94", "1,062,800", "80.35"), ("August", "0.58", "1,115,450", "84.90"),
    ("September", "2.73", "921,700", "69.65"), ("October", "3.86", "856,050", "64.20"),
    ("November", "4.59", "798,500", "59.80"), ("December", "5.04", "820,950", "63.15"),
]

DIRECTORY_HEAD = "Adressbuch für Handel und Gewerbe"
DIRECTORY = {
    "Apotheken": ["Adler-Apotheke, Marktplatz 3", "Apotheke am Tor, Wallstraße 41", "Löwen-Apotheke, Kirchgasse 12"],
    "Bäckereien": ["Bäckerei am Brunnen, Salzgasse 7", "Dampfbäckerei, Mühlenstraße 28", "Hofbäckerei, Schloßplatz 2",
                   "Zur goldenen Ähre, Grüner Weg 15"],
    "Buchhandlungen": ["Antiquariat am Dom, Domhof 9", "Bücherstube, Lange Straße 64",
                       "Schulbuchhandlung, Lindenallee 30"],
    "Druckereien": ["Kunstdruckerei, Färbergasse 18", "Stadtdruckerei, Rathausplatz 5"],
    "Eisenwaren": ["Eisenhof, Am Güterbahnhof 22", "Öfen und Herde, Brückenstraße 47"],
    "Gärtnereien": ["Baumschule Süd, Feldweg 110", "Blumenhaus, Friedhofstraße 8", "Rosengarten, Am Weiher 36"],
    "Gasthöfe": ["Gasthof zur Post, Poststraße 1", "Zum grünen Baum, Uferweg 19", "Zum weißen Schwan, Fischmarkt 6",
                 "Zur alten Fähre, Hafenstraße 53"],
    "Schlossereien": ["Bauschlosserei, Hüttenweg 14", "Schlüsseldienst, Enge Gasse 4"],
    "Tischlereien": ["Möbelwerkstatt, Holzmarkt 27", "Türen und Fenster, Sägeweg 11"],
    "Uhrmacher": ["Turmuhrenbau, Glockengasse 16", "Uhren am Markt, Marktplatz 20"],
}

TYPESCRIPT = """\
Journal de la station météorologique

Lundi 12 octobre. Le vent a tourné à l'ouest pendant la nuit et le baromètre a baissé de six millimètres. La pluie a \
commencé vers neuf heures et n'a pas cessé avant le soir.

Mardi 13 octobre. Un brouillard épais couvre la vallée. Le courrier n'est arrivé qu'à midi, avec les deux thermomètres \
que nous avions commandés au début de l'été.

Mercredi 14 octobre. Le ciel est enfin dégagé. Nous avons réparé la girouette et nettoyé le pluviomètre, qui était \
rempli de feuilles mortes. Première gelée blanche dans le jardin."""

MINUTES = [
    """\
Minutes of the River Commission

The delegates of the three countries met on the fourth of June. They agreed that the channel shall be dredged to a \
depth of two metres, and that each country shall maintain the buoys along its own bank.

The next meeting will be held in the autumn.""",
    """\
Protokoll der Flusskommission

Die Vertreter der drei Länder trafen sich am vierten Juni. Sie beschlossen, die Fahrrinne auf zwei Meter zu vertiefen. \
Jedes Land ist für die Bojen an seinem eigenen Ufer zuständig.

Die nächste Sitzung findet im Herbst statt.""",
    """\
Procès-verbal de la Commission du fleuve

Les délégués des trois pays se sont réunis le quatre juin. Ils ont décidé de creuser le chenal à deux mètres. Chaque \
pays entretiendra les bouées le long de sa propre rive.

La prochaine séance aura lieu en automne.""",
]

SIGN = "Mühlenstraße"
WORD = "Lighthouse"
HYPHENATED = "The Petition was granted, and a ferry was in-\ntroduced in the following spring."
LIGATURES = ["Wer noch nicht fertig ist, kommt nach der Kirche", "wieder und sucht sich einen Platz. Auch nach der",
             "Schule ist noch Licht."]

# One paragraph for each language of the test corpus, by the name of its Tesseract model.
PARAGRAPHS = {
    "eng": "The library opens every morning at nine and closes at six. Visitors may borrow four books at a time and "
           "keep them for three weeks. Old maps and letters are kept in a separate room, where they can be read but "
           "not taken away. The garden behind the building is open during the summer.",
    "deu": "Die Bücherei öffnet jeden Morgen um neun Uhr und schließt um sechs. Besucher dürfen vier Bücher ausleihen "
           "und drei Wochen behalten. Alte Karten und Briefe liegen in einem eigenen Raum, in dem man sie lesen kann. "
           "Der Garten hinter dem Gebäude ist während des Sommers geöffnet.",
    "fra": "La bibliothèque ouvre chaque matin à neuf heures et ferme à six heures. Les visiteurs peuvent emprunter "
           "quatre livres et les garder pendant trois semaines. Les cartes anciennes et les lettres sont conservées "
           "dans une salle séparée. Le jardin derrière le bâtiment est ouvert en été.",
    "spa": "La biblioteca abre cada mañana a las nueve y cierra a las seis. Los visitantes pueden llevarse cuatro "
           "libros y tenerlos durante tres semanas. Los mapas antiguos y las cartas se guardan en una sala aparte, "
           "donde se pueden leer. El jardín detrás del edificio está abierto en verano.",
    "ita": "La biblioteca apre ogni mattina alle nove e chiude alle sei. I visitatori possono prendere in prestito "
           "quattro libri e tenerli per tre settimane. Il giardino è aperto durante l'estate.",
    "nld": "De bibliotheek gaat elke ochtend om negen uur open en sluit om zes uur. Bezoekers mogen vier boeken lenen "
           "en die drie weken houden. De tuin achter het gebouw is in de zomer geopend.",
    "por": "A biblioteca abre todas as manhãs às nove e fecha às seis. Os visitantes podem levar quatro livros e ficar "
           "com eles durante três semanas. O jardim está aberto no verão.",
    "lat": "Bibliotheca cotidie mane aperitur et vesperi clauditur. Hospitibus licet quattuor libros domum ferre. "
           "Tabulae veteres et epistulae in alio conclavi servantur.",
    "frk": "Die Bücher ſtehen nach Fächern geordnet, und jeder Beſucher darf ſich nach Belieben eines nehmen. Wer noch "
           "nicht fertig iſt, kommt nach der Kirche wieder und ſucht ſich einen Platz.",
    "heb": "הספרייה נפתחת בכל בוקר בשעה תשע ונסגרת בשעה שש. המבקרים יכולים לשאול ארבעה ספרים למשך שלושה שבועות.",
    "ara": "تفتح المكتبة كل صباح في الساعة التاسعة وتغلق في السادسة ويمكن للزوار استعارة أربعة كتب لمدة ثلاثة أسابيع",
    "hin": "पुस्तकालय हर सुबह नौ बजे खुलता है और शाम को छह बजे बंद होता है। पाठक तीन सप्ताह के लिए चार किताबें ले सकते हैं।",
    "jpn": "図書館は毎朝九時に開き、六時に閉まります。\n本は四冊まで、三週間借りることができます。",
    "chi_sim": "图书馆收藏了许多旧地图和书信。\n读者每次可以借四本书。",
}

# Short pages for the file formats of the test corpus.
SLIPS = [
    "The morning train leaves the station at seven.", "Parcels are weighed at the second window.",
    "The bridge is closed to heavy wagons.", "Fresh bread is sold on market days.",
    "Lost umbrellas are kept for one month.", "The museum has a new roof.", "Please close the garden gate.",
    "Tickets must be shown on request.",
]
