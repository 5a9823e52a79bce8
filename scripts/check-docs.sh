#!/usr/bin/env bash
# What the documents and the code say of each other must hold. Prints what does not, and ends with 1 then:
# - every relative link of every Markdown file leads to a file, and to a heading where it names one;
# - so does every document that sources, scripts and settings mention (docs/operating/security.md#the-sandbox);
# - README.md links to every page of docs/;
# - docs/reference/json.md has every JSON key that the commands write.
set -euo pipefail
export LC_ALL=C
cd "$(dirname "$0")/.."

status=0
complain() {
    printf '%s\n' "$*" >&2
    status=1
}

# The files of the repository, whatever was built in it.
files() { find . \( -name '.build*' -o -name .git -o -name node_modules \) -prune -o -type f "$@" -print | cut -c3- | sort; }

# The anchors of a document's headings, as GitHub makes them.
anchors() {
    awk '/^ *```/ { code = !code; next }
        !code && /^#+ / {
            sub(/^#+ +/, ""); gsub(/\]\([^)]*\)/, ""); $0 = tolower($0)
            gsub(/[^a-z0-9 _\200-\377-]/, ""); gsub(/ /, "-")
            print $0 (seen[$0]++ ? "-" seen[$0] - 1 : "")
        }' "$1"
}

# Looks whether DOCUMENT[#ANCHOR], as FILE names it, is there.
check() { # FILE NAME DOCUMENT[#ANCHOR]
    local document=${3%%#*} anchor=
    [[ $3 != *#* ]] || anchor=${3#*#}
    if [ ! -e "$document" ]; then
        complain "$1: $2 is not there"
    elif [ -n "$anchor" ] && [ "${document##*.}" = md ] && ! anchors "$document" | grep -qxF -- "$anchor"; then
        complain "$1: $2: $document has no such heading"
    fi
}

while IFS= read -r file; do
    # What stands in a code block or in backticks is no link.
    links=$(awk '/^ *```/ { code = !code; next } !code { gsub(/`[^`]*`/, ""); print }' "$file" |
        grep -oE '\]\([^) ]+' | cut -c3- || true)
    while IFS= read -r link; do
        case "$link" in
            '' | *://* | mailto:*) ;;
            '#'*) check "$file" "the link to $link" "$file$link" ;;
            *) check "$file" "the link to $link" "$(dirname "$file")/$link" ;;
        esac
    done <<<"$links"
done < <(files -name '*.md')

mapfile -t others < <(files \( -name '*.swift' -o -name '*.[ch]' -o -name '*.cpp' -o -name '*.proto' -o -name '*.py' \
    -o -name '*.sh' -o -name '*.conf*' -o -name '*.service' -o -name '*.yaml' -o -name Makefile -o -name run \))
while IFS=: read -r file mention; do
    mention=${mention#[^A-Za-z]}
    check "$file" "$mention" "$mention"
done < <(grep -oE '((^|[^A-Za-z0-9/._-])[A-Z]+|(docs|Benchmarks)/([a-z]+/)*[A-Za-z0-9-]+)\.md(#[a-z0-9-]+)?' "${others[@]}" |
    sort -u)

for page in docs/*/*.md; do
    grep -qF "]($page" README.md || complain "README.md: add $page to the table of pages"
done

# Papers and standards have numbered sections; documents of this repository are cited by their headings.
while IFS= read -r line; do
    complain "$line: a section of what? Name a page and its heading: docs/operating/security.md#the-sandbox"
done < <(grep -noE '(^|[^A-Za-z0-9])[A-Z][A-Za-z]+ §' "${others[@]}" | grep -vE '(SWIM|Lifeguard) §' || true)

json_sources=$(cat Sources/Interfaces/node/{,Commands/}*.swift Sources/Interfaces/Operations/{Submit,Wait,Run}/*.swift \
    Sources/Interfaces/OCRClient/Submit/*.swift \
    Sources/Data/Reports/{StatusReport,StatusProblems}.swift Sources/Data/Results/ExportRecord.swift) ||
    complain "scripts/check-docs.sh: a source of JSON keys has moved: correct its path"
while IFS= read -r key; do
    grep -qE "\`$key\`|\"$key\"" docs/reference/json.md || complain "docs/reference/json.md: the JSON key $key is not there"
done < <(tr '\n' ' ' <<<"$json_sources" |
    grep -oE '[^A-Za-z]\( *"[a-z_0-9]+", *(\.|JSONValue|JobText|number|json\(|[a-z]+\.has)' | cut -d'"' -f2 | sort -u)
exit $status
