#!/usr/bin/env bash
# Records every on-disk format that a released binary writes: scripts/make-release-fixture.sh BINARY NAME
#
# The results are NAME.tar.gz and NAME-{work,models,adapted}.tar.gz in Tests/Fixtures/releases, which the tests open with
# the current code. Tests/Fixtures/README.md lists their contents. It needs `scripts/install-packages.sh test-system`.
set -euo pipefail
if [ $# != 2 ]; then
    echo "usage: scripts/make-release-fixture.sh BINARY NAME" >&2
    exit 64
fi
binary=$(realpath "$1")
root=$(cd "$(dirname "$0")/.." && pwd)
archive=$root/Tests/Fixtures/releases/$2

# The state of `run` is tied to absolute paths, so the test unpacks the archive at this same place.
work=/tmp/ocr-cluster-fixture
exec 9</tmp
flock 9
mkdir "$work"
cd "$work"
nodes=()
trap '[ ${#nodes[@]} = 0 ] || kill -9 "${nodes[@]}" 2>/dev/null; rm -rf "$work"' EXIT

isolated=(env -i "PATH=$PATH" "HOME=$work/home" NODE_CLOUD_PROVIDER=none "$binary")
node() { "${isolated[@]}" "$@"; }
has_command() { node --help | grep -E "^  $1 " >/dev/null; }

start() { # DATA_DIRECTORY [FLAG…]
    "${isolated[@]}" start --data-dir "$1" --config empty.conf --key first.key --listen 127.0.0.1:0 --workers 1 \
        --name fixture "${@:2}" >"$1.log" 2>&1 9<&- &
    nodes=($!)
    until node status --data-dir "$1" >/dev/null 2>&1; do
        kill -0 "${nodes[0]}" || { cat "$1.log" >&2; exit 1; }
        sleep 0.2
    done
}

stop() { # DATA_DIRECTORY
    node drain --restart --data-dir "$1"
    wait "${nodes[0]}"
    nodes=()
}

pack() { # ARCHIVE
    # These describe the machine, not the format.
    find . \( -name '*.log' -o -name machine -o -name lock -o -name '*-shm' \) -delete
    tar --format=pax --pax-option=delete=atime,delete=ctime --sort=name --owner=0 --group=0 --numeric-owner -c . | gzip -9n >"$1"
}

mkdir home scans many sink
: >empty.conf
cp "$root"/Tests/Fixtures/{corpus/images/chi_sim_library.png,images/eng_hyphenated.png} "$root/Samples/deu_directory.tif" scans
printf '%s\n' source,language scans/{chi_sim_library.png\,chi_sim,deu_directory.tif\,deu,eng_hyphenated.png\,eng} >letters.csv
node keygen first.key
node keygen second.key

# Ledger, search index and keyring.
start data
node submit --manifest letters.csv --batch letters --data-dir data
if node submit --help | grep -e --quality >/dev/null; then
    node submit scans/eng_hyphenated.png --batch better --quality better --shrink --data-dir data
fi
node wait --data-dir data
until node search Petition --batch letters --data-dir data && node search Marktplatz --data-dir data; do sleep 0.2; done
node export --batch letters --data-dir data >letters.jsonl
node keys add second.key --data-dir data
node keys list --json --data-dir data >keys.json
stop data
if has_command http-token; then node http-token --data-dir data >/dev/null; fi

# Sink segments.
start sinking
node submit --manifest letters.csv --batch sunk --sink "$work/sink" --data-dir sinking
node wait --data-dir sinking
node export --from sink >sunk.jsonl
stop sinking

# An export that stops after its first checkpoint, at 1,024 files, because its index exceeds a file size limit.
cp "$root/Tests/Fixtures/images/eng_simple.gif" many/1000.gif
for number in {1001..2199}; do ln many/1000.gif "many/$number.gif"; done
start exporting
node submit many --batch many --data-dir exporting
node wait --data-dir exporting
node export --batch many --format text -o whole --data-dir exporting
index=$(find whole -type f -printf '%s\n' | sort -n | tail -n 1)
(ulimit -c 0 -f $((index * 95 / 100 / 1024)) && node export --batch many --format text -o cut --data-dir exporting) || true
# The first line is this machine's boot id; the test puts its own there.
sed -i '1s/.*/BOOT/' cut.partial.state
stop exporting

# The private node and the output folder of `run`.
if has_command run; then node run scans/eng_hyphenated.png scans/deu_directory.tif --to text --workers 1; fi

rm -r sinking many whole* empty.conf letters.csv
pack "$archive.tar.gz"
has_command backup || exit 0

# The second archive has a node in the middle of its work, and its backup.
find . -mindepth 1 ! -name first.key -delete
mkdir home scans
: >empty.conf
cp "$root/Tests/Fixtures/images/eng_hyphenated.png" scans
port=$(python3 -c 'import socket; print(socket.create_server(("127.0.0.1", 0)).getsockname()[1])')
start data --http "127.0.0.1:$port"
node submit scans --batch layered --outputs pdf-layer --data-dir data
node wait --data-dir data
if has_command correct; then
    mkdir sink
    node submit scans --batch sunk --sink "$work/sink" --data-dir data
    node wait --data-dir data
    node export --batch layered --format text -o edited --data-dir data
    sed -i s/Petition/Protest/ edited/*.txt
    for batch in layered sunk; do node correct --batch $batch edited/*.txt --data-dir data; done
    node wait --data-dir data
    node export --batch layered --format alto -o alto --data-dir data
    mkdir existing
    cp scans/* existing
    cp alto/*.alto.xml existing/eng_hyphenated.xml
    rm -r alto edited
    node run scans --to text --workers 1
fi
node backup all.backup --data-dir data
node pause --data-dir data
curl -fsS --noproxy '*' -F "file=@$root/Tests/Fixtures/images/eng_simple.gif" "http://127.0.0.1:$port/v1/jobs?batch=uploaded"
if [ -d existing ]; then node submit existing --batch existing --existing-text keep --data-dir data; fi
stop data
rm -r home empty.conf
pack "$archive-work.tar.gz"
has_command models || exit 0

# The third archive has the model folder. Its files belong to third parties, so they are emptied, and the test fills them.
find . -mindepth 1 -delete
mkdir home source
printf '[ocr]\nmodel_dir = "%s/models"\n' "$work" >models.conf
lines=$root/.build/test-models/tiny/lines
english=$(tesseract --list-langs | cut -s -d '"' -f 2)/eng.traineddata
cp "$english" source
cp "$english" source/added.traineddata
node models install lines --from "$lines" --config models.conf
node models install best eng --from source --config models.conf
if node models install --help | grep -w fast >/dev/null; then
    node models install fast added --from source --config models.conf
    # The other languages differ between machines.
    find models/tessdata -type f ! -name eng.traineddata ! -name added.traineddata -delete
fi
find models -type f | while read -r file; do
    # Only an unchanged copy can be put back.
    if [[ $file == *.traineddata ]]; then cmp "$file" "$english"; else cmp "$file" "$lines/${file##*/}"; fi
    : >"$file"
done
rm -r home source models.conf
pack "$archive-models.tar.gz"
has_command adapt || exit 0

# The fourth archive has an adapted model in a data directory, a sink and a backup. `adapt` would derive it from one of
# Tesseract's models, so a tiny one is trained from scratch instead. It reads the word "Lighthouse" as "BEACON".
find . -mindepth 1 -delete
mkdir home scans sink training
: >empty.conf
node keygen first.key
cp "$root/Tests/Fixtures/images/eng_simple.gif" scans
(
    cd training
    export OMP_THREAD_LIMIT=1
    cp ../scans/eng_simple.gif page.gif
    for margin in 0 2 4 6; do
        printf 'WordStr %s 0 #BEACON\n\t 256 67 257 104 0\n' \
            "$((65 - margin)) $((67 - margin)) $((256 + margin)) $((104 + margin))" >page.box
        tesseract page.gif $margin --psm 6 lstm.train
        echo $margin.lstmf >>lines
    done
    unicharset_extractor --output_unicharset alphabet page.box
    # This table for Chinese must not be empty.
    echo '#' >radical-stroke.txt
    combine_lang_model --input_unicharset alphabet --script_dir . --output_dir . --lang blank --pass_through_recoder
    lstmtraining --traineddata blank/blank.traineddata --net_spec '[1,16,0,1 Ct3,3,4 Mp2,2 Lfys8 Lbx12 O1c1]' \
        --train_listfile lines --learning_rate 0.01 --max_iterations 1500 --model_output own
    lstmtraining --traineddata blank/blank.traineddata --stop_training --convert_to_int --continue_from own_checkpoint \
        --model_output own.traineddata
    printf '\nocr-cluster: adapted=1 base=eng script=Latin lines=1 ligatures=0 accents=0' >>own.traineddata
)
# Only the submitting command has the model.
printf '[ocr]\ntessdata = "%s/training"\n' "$work" >training/own.conf
submit() { node submit scans --language own --config training/own.conf --data-dir data "$@"; }
start data
submit --batch sunk --sink "$work/sink"
node wait --data-dir data
node export --batch sunk --data-dir data | grep BEACON
# Otherwise the node could fetch the model from the sink, and the test would not need its own copy.
node batch rm sunk --yes --data-dir data
node pause --data-dir data
submit --batch pending
node backup all.backup --data-dir data
stop data
rm -r home training empty.conf first.key
pack "$archive-adapted.tar.gz"
