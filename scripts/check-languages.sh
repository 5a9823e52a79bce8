#!/usr/bin/env bash
# Linters and type checkers for what is not Swift: shell scripts, Python, and the modules of the web page. Ends with 1 when
# one has found something. scripts/install-packages.sh check installs them; a missing one is an error.
set -euo pipefail
cd "$(dirname "$0")/.."
PATH="$PWD/.build/linters/bin:$PATH"

[ -t 2 ] || export NO_COLOR=1

scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
status=0

# The files of the repository, whatever was built in it.
files() { find . \( -name '.build*' -o -name .git -o -name dist -o -name demo-data \) -prune -o -type f "$@" -print0 | sort -z; }

is_there() { # PROGRAM WHAT
    command -v "$1" >/dev/null && return
    echo "check-languages: $1 is not installed, so $2 not checked: run scripts/install-packages.sh check" >&2
    status=1
    return 1
}

if is_there shellcheck "shell scripts are"; then
    # Not all are called *.sh.
    mapfile -t scripts < <(files -size -100k | xargs -0 awk 'FNR == 1 && /^#!.*sh( |$)/ { print FILENAME } { nextfile }')
    shellcheck "${scripts[@]}" || status=1
fi

mapfile -d '' -t python < <(files -name '*.py')
modules=(Benchmarks Benchmarks/tests Sources/Recognition/Readers/Paddle Tests/API Tests/Deployment scripts)

if is_there ruff "the style of Python is"; then
    # Dashes and times signs in texts are meant as they are.
    ruff check --quiet --isolated --no-cache --target-version py311 --line-length 120 --output-format concise \
        --select E,W,F,I,B,UP,C4,SIM,PIE,RET,RUF,ISC,PLC,PLE,PLW,PERF,FURB \
        --config "src = [$(printf '"%s",' "${modules[@]}")]" --config 'lint.allowed-confusables = ["–", "×"]' \
        "${python[@]}" || status=1
fi

if is_there mypy "the types of Python are"; then
    # Named below: packages that are not installed here, or have no types.
    cat >"$scratch/mypy.ini" <<END
[mypy]
strict = True
python_version = 3.11
mypy_path = $(IFS=: && echo "${modules[*]}")
[mypy-awscli.*,boto3.*,botocore.*,cfnlint.*,cv2.*,moto.*,numpy.*,PIL.*,rapidocr.*,reportlab.*,requests.*,schemathesis.*,standardwebhooks.*,tesserocr.*,yaml.*]
follow_imports = skip
ignore_missing_imports = True
END
    mypy --config-file "$scratch/mypy.ini" --cache-dir "$scratch/mypy" --no-error-summary "${python[@]}" || status=1
fi

if is_there deno "the modules of the web page are"; then
    # Not beside the modules: Swift's build would ask what this file is.
    cat >"$scratch/deno.json" <<'END'
{
  "compilerOptions": {
    "lib": ["dom", "dom.iterable", "esnext"], "checkJs": true, "strict": true, "noImplicitReturns": true,
    "noUnusedLocals": true, "noUnusedParameters": true, "noFallthroughCasesInSwitch": true
  }
}
END
    export DENO_DIR="$scratch/deno" DENO_NO_UPDATE_CHECK=1
    deno check --quiet --config "$scratch/deno.json" --no-remote --no-npm --no-lock Sources/Interfaces/Dashboard/Web/*.js || status=1
    deno lint --quiet --config "$scratch/deno.json" --rules-include=eqeqeq,guard-for-in,no-eval,no-throw-literal \
        Sources/Interfaces/Dashboard/Web || status=1
fi
exit $status
