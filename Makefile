# `make help` lists the targets. Each of them works from a fresh clone on a machine that has only a Swift toolchain.

PREFIX ?= /usr/local
DESTDIR ?=
# More flags for the release build, e.g. --static-swift-stdlib for machines without Swift.
RELEASE_FLAGS ?=

SWIFT ?= $(or $(shell command -v swift 2>/dev/null),$(wildcard /opt/swift/usr/bin/swift))
ifneq ($(SWIFT),)
export PATH := $(PATH):$(patsubst %/,%,$(dir $(SWIFT)))
endif

# SwiftPM passes the traits of a package in the order of a set: in another order each time, it would build them again each time.
# Swift 6.4 defaults to another build system, which builds no single test bundle and cannot link Foundation statically.
# Line tables are all that a backtrace needs, and take much less time to compile and link than full debug information.
BUILD = SWIFT_DETERMINISTIC_HASHING=1 $(SWIFT) build --build-system native -Xswiftc -gline-tables-only -Xcc -gline-tables-only
# Optimising for size compiles faster; Package.swift keeps the targets that do much work per job at full optimisation. The
# compiler's checks of its own output run in the debug build. SwiftPM puts a -g for C++ behind the flags of -Xcc.
LEAN = -Xswiftc -Osize -Xswiftc -Xfrontend -Xswiftc -disable-llvm-verify -Xswiftc -Xfrontend -Xswiftc -sil-verify-none \
    -Xcxx -gline-tables-only $$(scripts/standard-headers.sh '$(SWIFT)')
# Products by name: without one Swift builds the tools of all packages as well, Google's protoc among them, twice the work.
# The commit for --version enters at link time, so a new commit recompiles nothing.
RELEASE = $(BUILD) -c release $(LEAN) -Xlinker "$$(scripts/commit-object.sh)" $(RELEASE_FLAGS)
# Tests and checks share one debug build: the same command, so that nothing is built twice. Every program that a test
# starts comes with it.
DEBUG = $(BUILD) --product ocr-clusterPackageTests

.PHONY: help demo samples test test-long fuzz check reference bench bench-membership build package test-package test-upgrade install clean toolchain \
    packages-build packages-check packages-test packages-bench packages-bench-membership packages-package \
    packages-test-package packages-samples
.DEFAULT_GOAL := help

help: ## show this list
	@grep -hE '^[a-z-]+:.*## ' $(MAKEFILE_LIST) | sed -E 's/^([a-z-]+):.*## /  make \1\t/' | expand -t 26

demo: toolchain packages-build ## recognise the sample scans (or SCANS=DIR LANGUAGE=eng) and show the text
	@[ -x .build/release/node ] || echo "Building the release binary: some 20 minutes on two cores the first time."
	$(RELEASE) --product node
	@scripts/demo.sh

test: toolchain packages-test ## build everything and run the tests, or the Swift tests that match FILTER=REGEX
	$(DEBUG)
	@scripts/run-tests.sh $(if $(FILTER),'$(FILTER)')

test-long: toolchain packages-test ## the tests with the whole corpus and more crashes and random operations
	$(DEBUG)
	@OCR_LONG=1 scripts/run-tests.sh $(if $(FILTER),'$(FILTER)')

fuzz: toolchain packages-build ## decoders of bytes from the network under libFuzzer for FUZZ_SECONDS=600
	@scripts/fuzz.sh

check: toolchain packages-build packages-check ## format, linters, warnings (errors in our own targets), links of the documents
	$(SWIFT) format lint -s -r Sources Tools Tests Benchmarks Fuzz Package.swift
	@scripts/check-languages.sh
	$(DEBUG) --explicit-target-dependency-import-check error
	$(BUILD) --product bench-engine
	$(BUILD) --product ledger-bench
	@scripts/check-docs.sh
	@scripts/generate-reference.py --check

reference: toolchain packages-build packages-check ## regenerate the command and configuration references in docs/reference
	$(BUILD) --product node
	@scripts/generate-reference.py

bench: toolchain packages-bench ## measure against other ways to do the same work
	@[ -x .build/release/node ] || echo "Building for release: some 25 minutes on two cores the first time."
	for product in node bare-loop compare-engine bench-engine bench-cluster; do $(RELEASE) --product $$product || exit 1; done
	@Benchmarks/run.sh

bench-membership: toolchain packages-bench-membership ## measure crash detection, load and cost beside ten agents of serf
	@[ -x .build/release/node ] || echo "Building for release: some 25 minutes on two cores the first time."
	$(RELEASE) --product node
	@Benchmarks/run.sh --membership

samples: packages-samples ## regenerate the sample scans and the test images
	/usr/bin/python3 -B scripts/samples/generate.py

build: toolchain packages-build ## the release binary, .build/release/node
	$(RELEASE) --product node

# Packed relocations save 3 MB. They need glibc 2.36.
PACKED = $(if $(shell getconf GNU_LIBC_VERSION | awk -F'[ .]' '$$2 > 2 || $$3 >= 36'),-Xlinker -z -Xlinker pack-relative-relocs)

# With the runtime inside, Swift exports every symbol of the program: 9 MB of tables that nobody reads.
package: toolchain packages-package ## packages for machines without Swift, in dist/
	$(RELEASE) --static-swift-stdlib -Xlinker --no-export-dynamic $(PACKED) --product node
	@packaging/build-package.sh

test-package: packages-test-package ## use the package of dist/ in a fresh Debian; needs root
	@ls dist/ocr-cluster_*.deb >/dev/null 2>&1 || $(MAKE) package
	@scripts/test-package.sh

test-upgrade: toolchain packages-build ## a rolling upgrade under load from the binary OLD=PATH to this tree
	@[ -n "$(OLD)" ] || { echo "Name the binary to upgrade from: make test-upgrade OLD=/usr/bin/ocr-node" >&2; exit 64; }
	$(DEBUG)
	@scripts/test-upgrade.py '$(OLD)' .build/debug/node

install: build ## install to PREFIX=/usr/local (DESTDIR is honoured)
	packaging/install-files.sh .build/release/node '$(DESTDIR)$(PREFIX)'
	@case "$$('$(DESTDIR)$(PREFIX)/bin/node' --version 2>/dev/null)" in \
	    v[0-9]*) echo "install: $(DESTDIR)$(PREFIX)/bin/node is Node.js and stays: call ocr-node" >&2 ;; \
	    *) ln -sf ocr-node '$(DESTDIR)$(PREFIX)/bin/node' ;; \
	esac

clean: ## remove what was built and the output of the demo
	rm -rf .build demo-data dist

toolchain:
	@[ -n "$(SWIFT)" ] || { \
	    echo "Swift 6.2 or newer is needed and was neither found in PATH nor in /opt/swift/usr/bin." >&2; \
	    echo "Get it from https://www.swift.org/install/linux/ and put its usr/bin into PATH." >&2; exit 1; }

packages-build packages-check packages-test packages-bench packages-bench-membership packages-package packages-test-package \
    packages-samples: packages-%:
	@scripts/install-packages.sh $*
