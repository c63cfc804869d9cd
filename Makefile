# Every command a contributor needs. `make` alone lists them.
SHELL := /bin/bash
.SHELLFLAGS := -euo pipefail -c
.DEFAULT_GOAL := help
SWIFT ?= swift
# Of make bench-locks and make bench-jobs.
SECONDS_EACH ?= 2
ROUNDS ?= 3
FSYNC ?= never
# Of make install and make package: Swift's runtime is part of the program. The linker leaves out the part of Foundation
# that knows time zones, unless a function is asked for that stands beside them.
PREFIX ?= /usr/local
DESTDIR ?=
SHIPPED ?= --configuration release --static-swift-stdlib --disable-local-rpath --scratch-path .build/shipped \
	-Xlinker '--undefined=$$sSB30FoundationInternationalizationE9formattedSSyF'
FORMATTED := Sources Tests Package.swift $(wildcard Benchmarks Examples)

.PHONY: help setup build demo chaos-smoke chaos chaos-long test test-jobs-long test-servers check-released
.PHONY: record-release fuzz compare-rq model format lint install package bench bench-locks bench-jobs bench-agents
.PHONY: bench-documents bench-gateway other-locks soak clean test-llm

help: ## list the targets
	@awk -F ':.*## ' '/^[a-z-]+:.*## / { printf "  make %-15s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

setup: ## install the system packages that are missing (quick when none is)
	@scripts/setup.sh

build: setup ## build everything, for debugging
	$(SWIFT) build

demo: setup ## agents move credits while workers and nodes die; ends with an audit
	$(SWIFT) build --product holdfast
	@"$$($(SWIFT) build --show-bin-path)/holdfast" demo --seconds 20 --seed 1

chaos-smoke: setup ## break things briefly, with a mutant, and judge what comes of it
	$(SWIFT) build --product holdfast
	@scripts/chaos.sh smoke

chaos: setup ## every scenario over several seeds, with all mutants (some 20 minutes)
	$(SWIFT) build --product holdfast
	@scripts/chaos.sh full

chaos-long: setup ## the same over many seeds, for hours
	$(SWIFT) build --product holdfast
	@scripts/chaos.sh long

test: setup ## build and run every test; says at the end how many ran
	@scripts/test.sh

# scripts/test.sh makes these side by side, because each leaves a processor idle at times.
.PHONY: test-programs test-packages
test-programs:
	$(SWIFT) build --build-tests

test-packages:
	@scripts/rq-venv.sh
	@scripts/examples-venv.sh
	@scripts/celery-venv.sh
	@scripts/api-venv.sh

test-llm: setup ## test the clients of models with a real one: URL=…/v1 MODEL=NAME, or FOLDER=PATH with a .gguf
	@scripts/test-llm.sh

test-jobs-long: setup ## the batteries on jobs at full length: 50 rounds of kills, every moment, a million jobs
	@scripts/rq-venv.sh
	@HOLDFAST_LONG=1 scripts/test.sh --filter HoldfastJobsTests

test-servers: setup ## the tests of all that uses Redis, on other versions of Redis and Valkey (some 20 minutes)
	$(SWIFT) build --build-tests
	@scripts/other-servers.sh all

check-released: setup ## fail on a break of what a release has promised (a part of `make test`)
	@scripts/test.sh --filter '^ReleasedTests\.'

fuzz: SECONDS_EACH = 60
fuzz: setup ## look for inputs that break a parser: TARGET=agent-file, or all; SECONDS_EACH=60
	@TARGET="$(TARGET)" INPUT="$(INPUT)" SECONDS_EACH="$(SECONDS_EACH)" scripts/fuzz.sh

record-release: RELEASE = $(shell git rev-parse --short HEAD)
record-release: setup ## record what this commit promises in Tests/Released, beside older releases; RELEASE=name
	@HOLDFAST_RECORD_RELEASE="$(or $(RELEASE),$(error name the release: RELEASE=…))" \
		scripts/test.sh --filter '^ReleasedTests\.'

compare-rq: setup ## the same kills and freezes to workers of Python's rq and to ours, in one table
	@scripts/rq-venv.sh
	$(SWIFT) build --product job-worker
	@.build/rq-venv/bin/python Benchmarks/peers/compare_rq.py \
		"$$($(SWIFT) build --show-bin-path)/job-worker" .build/rq-venv .build/rq-venv-2.12

model: setup ## check the lock protocol in a model checker, with every rule and without each
	@docs/model/run.sh

format: ## format the sources in place
	$(SWIFT) format --in-place --recursive --parallel $(FORMATTED)

lint: setup ## fail on anything that `make format` would change, and on what linters find in scripts
	$(SWIFT) format lint --strict --recursive --parallel $(FORMATTED)
	@scripts/lint.sh

install: setup ## install the program, its manual, completions and services below PREFIX (/usr/local)
	$(SWIFT) build $(SHIPPED) --product holdfast
	@scripts/install.sh "$$($(SWIFT) build $(SHIPPED) --show-bin-path)/holdfast" "$(PREFIX)" "$(DESTDIR)"

package: setup ## make a .deb and a .tar.gz in dist
	$(SWIFT) build $(SHIPPED) --product holdfast
	@scripts/package.sh "$$($(SWIFT) build $(SHIPPED) --show-bin-path)/holdfast"

bench: setup ## run the benchmarks, optimised
	$(SWIFT) run -c release holdfast-bench

bench-locks: setup ## locks beside a floor in C and other libraries, on the same nodes in one run
	Benchmarks/peers/run.sh setup
	$(SWIFT) build -c release --product holdfast-bench
	@"$$($(SWIFT) build -c release --show-bin-path)/holdfast-bench" --peers Benchmarks/peers/run.sh \
		--seconds $(SECONDS_EACH) --rounds $(ROUNDS) --fsync $(FSYNC) locks

bench-jobs: setup ## jobs beside the limit of the scripts and other job queues, on the same Redis in one run
	Benchmarks/peers/jobs.sh setup
	$(SWIFT) build -c release --product holdfast-bench
	@"$$($(SWIFT) build -c release --show-bin-path)/holdfast-bench" --job-peers Benchmarks/peers/jobs.sh \
		--seconds $(SECONDS_EACH) --rounds $(ROUNDS) jobs

bench-agents: setup ## a step of a durable agent and of a graph beside LangGraph and DBOS, which sync as it does
	$(SWIFT) build -c release --product holdfast
	@Benchmarks/peers/agents.sh "$$($(SWIFT) build -c release --show-bin-path)/holdfast" --rounds $(ROUNDS)

bench-documents: setup ## search the Cranfield collection (CRANFIELD=folder) beside LlamaIndex and rank-bm25
	$(SWIFT) build -c release --product holdfast
	@Benchmarks/peers/documents.sh "$$($(SWIFT) build -c release --show-bin-path)/holdfast" "$(CRANFIELD)"

bench-gateway: setup ## the gateway beside the Swift API and a bare HTTP route, and 10,000 idle streams
	$(SWIFT) build -c release --product holdfast
	$(SWIFT) build -c release --product holdfast-bench
	@Benchmarks/gateway/run.sh "$$($(SWIFT) build -c release --show-bin-path)"

other-locks: setup ## judge lock libraries from pip beside ours, with faults (some 15 minutes)
	$(SWIFT) build --product holdfast
	@scripts/other-locks.sh 4 20

soak: setup ## a million lock cycles, optimised, with failures among them; fails if anything leaks
	$(SWIFT) run -c release holdfast-bench soak --cycles 1000000

clean: ## remove build output and what the demo left
	$(SWIFT) package clean
	rm -rf .build/shipped .holdfast dist
