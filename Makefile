# `make help` lists the targets. Each of them works from a fresh clone on a machine that has only a Swift toolchain.

PREFIX ?= /usr/local
DESTDIR ?=
# More flags for the release build, e.g. --static-swift-stdlib for machines without Swift.
RELEASE_FLAGS ?=

SWIFT ?= $(or $(shell command -v swift 2>/dev/null),$(wildcard /opt/swift/usr/bin/swift))
ifneq ($(SWIFT),)
export PATH := $(PATH):$(patsubst %/,%,$(dir $(SWIFT)))
endif
export SWIFT

STAGE = scripts/stage.sh
# The demo, the tests and the checks share the quick build. scripts/build.sh has the flags.
QUICK = scripts/build.sh quick
RELEASE = $(STAGE) 'Optimised build' scripts/build.sh release $(RELEASE_FLAGS)
# Every program that a test starts comes with the test bundle.
BUILD_TESTS = $(STAGE) 'Build of the tests' $(QUICK) --product ocr-clusterPackageTests
PACKAGE_GROUPS = $(addprefix packages-,build check test test-system bench bench-membership score package test-package samples)

.PHONY: help demo samples test test-system test-long fuzz check reference score bench bench-membership build package test-package \
    test-upgrade install clean toolchain dependencies $(PACKAGE_GROUPS)
# Package managers and builds take locks, and use all cores themselves.
.NOTPARALLEL:
.DEFAULT_GOAL := help

help: ## show this list
	@grep -hE '^[a-z-]+:.*## ' $(MAKEFILE_LIST) | sed -E 's/^([a-z-]+):.*## /  make \1\t/' | expand -t 26

demo: toolchain packages-build ## three local nodes recognise the sample scans (or SCANS=DIR LANGUAGE=eng)
	@[ -x .build/quick/debug/node ] || \
	    echo "The first build takes up to 22 CPU minutes: 11 minutes on two cores at 2 GHz. make test reuses it."
	@$(STAGE) Build $(QUICK) --product node
	@$(STAGE) Demo scripts/demo.sh

test: toolchain packages-test ## unit, simulation, OCR, command and API tests, or those that match FILTER=REGEX
	@[ -x .build/quick/debug/node ] || echo "From scratch, the build and the tests take half an hour on two cores at 2 GHz."
	@$(BUILD_TESTS)
	@$(STAGE) Tests scripts/run-tests.sh quick "$$FILTER"

test-system: toolchain packages-test-system ## browser, namespaces, deployment, fleet, arm64, models and more seeds; needs root
	@$(BUILD_TESTS)
	@$(STAGE) 'System tests' scripts/run-tests.sh system "$$FILTER"

test-long: toolchain packages-test-system ## both, with the whole corpus and more crashes and random operations
	@$(BUILD_TESTS)
	@$(STAGE) 'Long tests' scripts/run-tests.sh long "$$FILTER"

fuzz: toolchain packages-build ## decoders of bytes from the network under libFuzzer for FUZZ_SECONDS=600
	@scripts/fuzz.sh

check: toolchain packages-build packages-check ## formatting, linters, compiler warnings, pinned versions and documentation links
	@$(STAGE) 'Swift lint' $(SWIFT) format lint -p -s -r Sources Tools Tests Benchmarks Fuzz Package.swift
	@$(STAGE) 'Other linters' scripts/check-languages.sh
	@$(STAGE) 'C and C++ lint' scripts/check-c.py
	@$(STAGE) 'Links' scripts/check-docs.sh
	@$(BUILD_TESTS) --explicit-target-dependency-import-check error
	@for product in bench-engine ledger-bench; do $(STAGE) "Build of $$product" $(QUICK) --product $$product || exit 1; done
	@$(STAGE) 'Warnings and pinned versions' scripts/check-build.py
	@$(STAGE) 'Generated references' scripts/generate-reference.py --check

reference: toolchain packages-build packages-check ## regenerate the command and configuration references in docs/reference
	@$(QUICK) --product node
	@scripts/generate-reference.py

# Only the command line sets these options, because other tools export variables such as NODE.
score_option = $(if $(filter command line,$(origin $(1))),--$(2)='$($(1))')
score: packages-score ## accuracy, review and CPU time on real pages, of NODE=PATH or this tree; OLD=PATH compares
	@$(if $(call score_option,NODE,node),,$(MAKE) --no-print-directory build)
	@PYTHONPATH=Benchmarks python3 -B -m score $(call score_option,NODE,node) $(call score_option,OLD,old) \
	    $(call score_option,NEW_FLAGS,new-flags) $(call score_option,NEW_ENV,new-env) \
	    $(call score_option,OLD_FLAGS,old-flags) $(call score_option,OLD_ENV,old-env) \
	    $(call score_option,EARLIER,earlier) $(call score_option,KINDS,kinds) $(call score_option,SPLIT,split) \
	    $(call score_option,SETTINGS,settings) $(call score_option,WORKERS,workers) $(if $(DETAILS),--details)

bench: toolchain packages-bench ## measure against other ways to do the same work
	@[ -x .build/release/node ] || echo "Building for release: half an hour on two cores at 2 GHz the first time."
	@for product in node bare-loop compare-engine bench-engine bench-cluster; do $(RELEASE) --product $$product || exit 1; done
	@Benchmarks/run.sh

bench-membership: toolchain packages-bench-membership ## measure crash detection, load and cost beside ten agents of serf
	@[ -x .build/release/node ] || echo "Building for release: half an hour on two cores at 2 GHz the first time."
	@$(RELEASE) --product node
	@Benchmarks/run.sh --membership

samples: packages-samples ## regenerate the sample scans and the test images
	/usr/bin/python3 -B scripts/samples/generate.py

build: toolchain packages-build ## the release binary, .build/release/node
	@$(RELEASE) --product node

# Packed relocations save 3 MB. They need glibc 2.36.
PACKED = $(if $(shell getconf GNU_LIBC_VERSION | awk -F'[ .]' '$$2 > 2 || $$3 >= 36'),-Xlinker -z -Xlinker pack-relative-relocs)

# With the runtime inside, Swift exports every symbol of the program: 9 MB of tables that nobody reads.
package: toolchain packages-package ## packages for machines without Swift, in dist/
	@$(RELEASE) --static-swift-stdlib -Xlinker --no-export-dynamic $(PACKED) --product node
	@packaging/build-package.sh

test-package: packages-test-package ## use the packages of dist/ in fresh systems; needs root
	@ls dist/ocr-cluster_*.deb dist/ocr-cluster-*-portable-*.tar.gz >/dev/null 2>&1 || $(MAKE) package
	@scripts/test-package.sh

test-upgrade: toolchain packages-build ## a rolling upgrade under load from the binary OLD=PATH to this tree
	@[ -n "$(OLD)" ] || { echo "Name the binary to upgrade from: make test-upgrade OLD=/usr/bin/ocr-node" >&2; exit 64; }
	@$(QUICK) --product node
	@scripts/test-upgrade.py '$(OLD)' .build/quick/debug/node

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

dependencies: toolchain
	@$(QUICK) --resolve

$(PACKAGE_GROUPS): packages-%:
	@$(STAGE) 'Packages for $*' scripts/install-packages.sh $*
