# Every command a contributor needs. `make` alone lists the everyday ones, and `make targets` all.
SHELL := /bin/bash
.SHELLFLAGS := -euo pipefail -c
.DEFAULT_GOAL := help
SWIFT ?= swift
SWIFT_BUILD := scripts/swift-build.sh
# Of make bench.
SUBJECT ?= swift
SECONDS_EACH ?= 2
ROUNDS ?= 3
FSYNC ?= always
# Of make test-slow-short.
MINUTES ?= 20
# Of make search.
IN ?= simulation replay recovery trees spellings reads transactions chats
SEEDS ?= 2000
# Of make example.
NAME = Chairs
# Of make install.
PREFIX ?= /usr/local
DESTDIR ?=
# Of make test-release. test-install makes the packages.
PARTS ?= test-slow test-first-steps test-pythons test-frameworks other-locks test-service test-small-lock \
	test-costs test-install test-docker
# `make` lists these.
EVERYDAY := demo build check test-core test-quick test test-python format docs bench package clean targets
# Of make test-quick: the beginnings of the names of its tests.
QUICK := TidyTests ParserTests Holdfast(Crypto|History|JSON|Metrics|RunCore|Runtime|YAML)Tests HoldfastTests \
	Holdfast(Agents|AgentFiles|Workflows)Tests\.GuideTests HoldfastAgentsTests\.RunStoreTests \
	HoldfastJobsTests\.(Completion|Queue|Script|Take)Tests HoldfastLocksTests\.(LockNode|SharedLock)Tests \
	HoldfastResourcesTests\.(Ledger|RedisResource)Tests HoldfastGatewayTests\.GatewayRunsTests
FORMATTED := Sources Tests Package.swift chaos/adapters/LockAdapter $(wildcard Benchmarks Examples)

.PHONY: help setup build demo chaos-smoke chaos chaos-long test test-servers check-released
.PHONY: record-release fuzz compare-rq model format lint install package bench bench-locks bench-jobs bench-agents
.PHONY: bench-documents bench-gateway other-locks soak clean test-llm test-slow test-quick failovers
.PHONY: bench-waiting bench-python test-python test-frameworks

describe = awk -F ':.*\#\# ' '/^$(1):.*\#\# / { printf "  make %-19s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

help: ## list the everyday targets
	@$(foreach name,$(EVERYDAY),$(call describe,$(name));)

.PHONY: targets
targets: ## list all targets, also the longer tests, the searches and those for a release
	@$(call describe,[a-z-]+)

setup: ## install all system packages that are missing, those for tests too (quick when none is)
	@scripts/setup.sh

# Most targets need only a part of them.
.PHONY: setup-program setup-python setup-test setup-tools setup-package setup-lint
setup-program setup-python setup-test setup-tools setup-package setup-lint:
	@scripts/setup.sh $(@:setup-%=%)

build: setup-program ## build the program .build/debug/holdfast, without optimisation
	@scripts/build.sh --product holdfast

demo: setup-program ## agents move credits while workers and nodes die; ends with an audit
	@scripts/build.sh --product holdfast-demo
	@"$$($(SWIFT_BUILD) --show-bin-path)/holdfast-demo"

.PHONY: example
example: setup-program ## build and run a Swift program of Examples, without optimisation: NAME=Chairs
	@scripts/build.sh --product $(NAME)
	@"$$($(SWIFT_BUILD) --show-bin-path)/$(NAME)"

chaos-smoke: setup-tools ## break things briefly, with a mutant, and judge what comes of it
	@scripts/build.sh --product holdfast
	@scripts/chaos.sh smoke

chaos: setup-tools ## every scenario over several seeds, with all mutants (some 20 minutes)
	@scripts/build.sh --product holdfast
	@scripts/chaos.sh full

chaos-long: setup-tools ## the same over many seeds, for hours
	@scripts/build.sh --product holdfast
	@scripts/chaos.sh long

test: setup-test ## build, check the model, and run all tests but the slow ones; says at the end how many ran
	@scripts/test.sh

test-slow: setup ## all slow suites: chaos, sweeps, the upgrade, a browser, other projects' programs and versions
	@scripts/test.sh --slow

.PHONY: test-slow-short
test-slow-short: setup-test setup-tools ## the slow suites of CI: chaos, timing, released data; fails after MINUTES=20
	@scripts/test.sh --short --minutes $(MINUTES)

.PHONY: test-core
test-core: setup-program ## build and test only the rules of runs, without servers
	@scripts/test.sh --suite HoldfastRunCoreTests

test-quick: setup-test ## for everyday work: the rules for code, parsers, and a few suites of each main part
	@scripts/test.sh $(foreach suites,$(QUICK),--filter '^$(suites)')

# scripts/test.sh makes these side by side, because each leaves a processor idle at times.
.PHONY: test-programs test-packages test-slow-packages test-python-packages
test-programs:
	@scripts/build.sh --build-tests

test-packages:
	@scripts/venv.sh rq

test-slow-packages: test-packages
	@nice scripts/venv.sh examples celery api

test-python-packages:
	@nice scripts/venv.sh python

test-python: setup ## the types and tests of the Python package (parts of `make test` and `make test-slow`)
	@scripts/build.sh --product holdfast
	@scripts/build.sh --product transaction-player
	@scripts/python-tests.sh

test-frameworks: setup ## the suite of the Python frameworks, on the oldest and the newest versions that we allow
	@scripts/build.sh --product holdfast
	@scripts/test-frameworks.sh

.PHONY: test-first-steps
test-first-steps: setup-test ## `pip install .` on the newest Python, the README's examples, and each framework's first one
	@scripts/test-first-steps.sh

.PHONY: test-upgrade
test-upgrade: setup-test ## follow the upgrade steps from 0.9.0 with its own program, which it builds
	@scripts/build.sh --product holdfast
	@scripts/test-upgrade.sh

.PHONY: test-release test-docker test-pythons
test-release: ## all that CI leaves out, before a release (hours); needs root, buildah, debootstrap and micromamba
	@failed=; for part in $(PARTS); do $(MAKE) --no-print-directory $$part || failed+=" $$part"; done; \
		[[ -z "$$failed" ]] || { echo "To repeat what has failed: make test-release PARTS='$${failed# }'"; exit 1; }
	@echo "These have passed: $(PARTS)"

test-docker: setup-tools ## execute the Dockerfile and the commands of docker-compose.yml, without an engine
	@scripts/test-docker.sh

test-pythons: setup ## the core tests of the Python package on the oldest and the newest Python
	@scripts/build.sh --product holdfast
	@scripts/test-pythons.sh

.PHONY: test-service
test-service: setup ## build the Swift guide's service outside the checkout, from a git URL, and test it
	@scripts/test-service.sh

.PHONY: test-small-lock
test-small-lock: setup ## build a program with only a lock and a fenced value from a git URL, and run it
	@scripts/test-small-lock.sh

test-llm: setup-tools ## test the clients of models with a real one: URL=…/v1 MODEL=NAME, or FOLDER=PATH with a .gguf
	@scripts/test-llm.sh

.PHONY: search search-calls search-replay search-recovery search-trees search-spellings search-reads
.PHONY: search-transactions search-chats search-simulation
search: ## the seeded searches at full length, or some: IN='simulation replay recovery trees reads transactions'
	@$(MAKE) --no-print-directory $(addprefix search-,$(IN))

search-calls: SCENARIOS = calls races limits events amnesia
search-simulation search-calls: setup
	@scripts/simulate.sh --optimized $(SCENARIOS) --seeds $(SEEDS)
	@scripts/simulate.sh --optimized --built $(SCENARIOS) --mutants

search-replay: SEARCH = search/test_replay_search.py
search-recovery: SEARCH = search/test_recovery_search.py
search-trees: SEARCH = search/test_tree_search.py
search-spellings: SEARCH = search/test_spelling_search.py
search-reads: SEARCH = search/test_read_search.py
search-transactions: SEARCH = frameworks/test_strict_search.py
search-chats: SEARCH = frameworks/test_chat_search.py
search-replay search-recovery search-trees search-spellings search-reads search-transactions search-chats: setup
	@scripts/build.sh --product holdfast
	@scripts/build.sh --product transaction-player
	@HOLDFAST_SEEDS=$(SEEDS) scripts/python-tests.sh tests/$(SEARCH)

failovers: setup-tools ## 200 seeded failovers of the store under load, on Redis and Valkey
	@scripts/build.sh --product holdfast
	@scripts/failovers.sh

.PHONY: cluster-chaos
cluster-chaos: setup-tools ## failovers and reshardings of a Redis Cluster under load, over 50 seeds (over an hour)
	@scripts/build.sh --product holdfast
	@"$$($(SWIFT_BUILD) --show-bin-path)/holdfast" chaos run chaos/cluster-*.yml --seeds 50 --mutants

test-servers: setup ## the tests of all that uses Redis, on other versions of Redis and Valkey (some 20 minutes)
	@scripts/build.sh --build-tests
	@scripts/other-servers.sh all

check-released: setup ## fail on a break of what a release has promised (parts of `make test` and `make test-slow`)
	@scripts/test.sh --filter '^ReleasedTests\.'
	@scripts/python-tests.sh -k test_released_

fuzz: SECONDS_EACH = 60
fuzz: setup-tools ## look for inputs that break a parser: TARGET=agent-file, or all; SECONDS_EACH=60
	@TARGET="$(TARGET)" INPUT="$(INPUT)" SECONDS_EACH="$(SECONDS_EACH)" scripts/fuzz.sh

record-release: RELEASE = $(shell git rev-parse --short HEAD)
record-release: setup ## record the interface of this commit and a sample of its data in Tests/Released; RELEASE=name
	@HOLDFAST_RECORD_RELEASE="$(or $(RELEASE),$(error name the release: RELEASE=…))" \
		$(MAKE) --no-print-directory check-released
	@cp Sources/Hosts/HoldfastCommands/VERSION Tests/Released/Interface/VERSION

compare-rq: setup-tools ## the same kills and freezes to workers of Python's rq and to ours, in one table
	@scripts/venv.sh rq
	@scripts/build.sh --product job-worker
	@.build/rq-venv/bin/python Benchmarks/peers/compare_rq.py \
		"$$($(SWIFT_BUILD) --show-bin-path)/job-worker" .build/rq-venv .build/rq-venv-2.12

model: setup-tools ## check the lock protocol in a model checker, with every rule and without each
	@docs/model/run.sh

.PHONY: docs api-docs
docs: ## the manual as a site with search and the Python reference, in .build/site; fails on a broken link
	@scripts/docs.sh

api-docs: setup-program ## the API reference of the Swift libraries, by DocC; fails on a broken link
	@scripts/build.sh
	@scripts/api-docs.sh

format: ## format the sources in place
	$(SWIFT) format --in-place --recursive --parallel $(FORMATTED)

.PHONY: check check-format check-scripts check-tidy check-types check-dockerfile
check: setup-lint ## the linters, the tidy rules, Python's types, the links and the Dockerfile; builds no product
	@$(MAKE) --no-print-directory --jobs=4 --keep-going --output-sync check-types check-tidy lint docs check-dockerfile

lint: check-format check-scripts ## fail on what `make format` would change, and on what linters find in scripts

check-format:
	$(SWIFT) format lint --strict --recursive --parallel $(FORMATTED)

check-scripts: setup-lint
	@scripts/lint.sh
	@python3 -B -m scripts.suites check

check-types:
	@scripts/python-tests.sh --types

check-tidy check-dockerfile:
	@scripts/$@.sh

install: setup-tools ## install the program, its manual, completions and services below PREFIX (/usr/local)
	@scripts/build-shipped.sh install "$(PREFIX)" "$(DESTDIR)"

package: setup-package ## make a .deb, a .tar.gz and a wheel for Python in dist; needs Debian and micromamba
	@scripts/build-shipped.sh package

.PHONY: test-install
test-install: package ## try the packages as a new user on bare Debian 12 and 13; needs root and debootstrap
	@scripts/test-install.sh

# Each subject is a target bench-SUBJECT below, with its description after `#:`.
bench: ## run a benchmark, optimised: SUBJECT=locks; SUBJECT=list names them all
	@$(MAKE) --no-print-directory $(addprefix bench-,$(SUBJECT))

.PHONY: bench-list bench-swift
bench-list:
	@awk -F ':.*#: ' '/^bench-[a-z]+:.*#: / { printf "  SUBJECT=%-13s %s\n", substr($$1, 7), $$2 }' $(MAKEFILE_LIST)

bench-swift: setup-program #: Holdfast's own loads from Swift, without other systems (the default)
	$(SWIFT_BUILD) -c release --product holdfast-bench
	@"$$($(SWIFT_BUILD) -c release --show-bin-path)/holdfast-bench"

bench-locks: setup-tools #: locks and their fairness beside C, other libraries, etcd, ZooKeeper and PostgreSQL
	Benchmarks/peers/run.sh setup
	$(SWIFT_BUILD) -c release --product holdfast
	$(SWIFT_BUILD) -c release --product holdfast-bench
	@"$$($(SWIFT_BUILD) -c release --show-bin-path)/holdfast-bench" --peers Benchmarks/peers/run.sh \
		--seconds $(SECONDS_EACH) --rounds $(ROUNDS) --fsync $(FSYNC) locks
	@Benchmarks/peers/services.sh "$$($(SWIFT_BUILD) -c release --show-bin-path)/holdfast" \
		--seconds $(SECONDS_EACH) --rounds $(ROUNDS)

.PHONY: test-costs
test-costs: setup-tools ## count the instructions, allocations and system calls of locks, jobs, runs and steps
	@scripts/setup.sh peers
	$(SWIFT_BUILD) -c release --product holdfast
	@python3 Benchmarks/costs/count.py "$$($(SWIFT_BUILD) -c release --show-bin-path)/holdfast"
	@python3 Benchmarks/costs/runs.py "$$($(SWIFT_BUILD) -c release --show-bin-path)/holdfast"

bench-jobs: setup-tools #: jobs beside the limit of the scripts and other job queues, on the same Redis in one run
	Benchmarks/peers/jobs.sh setup
	$(SWIFT_BUILD) -c release --product holdfast-bench
	@"$$($(SWIFT_BUILD) -c release --show-bin-path)/holdfast-bench" --job-peers Benchmarks/peers/jobs.sh \
		--seconds $(SECONDS_EACH) --rounds $(ROUNDS) --fsync $(FSYNC) jobs

bench-agents: setup-tools #: a step of a durable agent and of a graph beside LangGraph, DBOS and Temporal
	$(SWIFT_BUILD) -c release --product holdfast
	@Benchmarks/peers/agents.sh "$$($(SWIFT_BUILD) -c release --show-bin-path)/holdfast" --rounds $(ROUNDS)

.PHONY: bench-report
bench-report: SECONDS_EACH = 1
bench-report: setup-tools #: measure and rewrite docs/evidence/benchmarks.md
	$(SWIFT_BUILD) -c release --product holdfast
	$(SWIFT_BUILD) -c release --product holdfast-bench
	@Benchmarks/report.sh "$$($(SWIFT_BUILD) -c release --show-bin-path)" --seconds $(SECONDS_EACH) --rounds $(ROUNDS)

bench-python: setup-tools #: Python's tools, jobs and locks beside RQ and aioredlock
	$(SWIFT_BUILD) -c release --product holdfast
	@Benchmarks/peers/python.sh "$$($(SWIFT_BUILD) -c release --show-bin-path)/holdfast" --rounds $(ROUNDS)

.PHONY: bench-capacity
bench-capacity: setup-tools #: the highest rate of locks, jobs and runs at a p99 of 50 ms, beside RQ and redis-py
	$(SWIFT_BUILD) -c release --product holdfast
	@Benchmarks/capacity/run.sh "$$($(SWIFT_BUILD) -c release --show-bin-path)/holdfast" --seconds $(SECONDS_EACH)

.PHONY: bench-runs bench-growth bench-serving bench-archive bench-transactions bench-trouble
bench-runs: setup-tools #: steps and whole runs from Python beside DBOS, on one machine and with a delay of 1 ms
	@scripts/setup.sh peers
	$(SWIFT_BUILD) -c release --product holdfast
	@Benchmarks/peers/runs.sh "$$($(SWIFT_BUILD) -c release --show-bin-path)/holdfast" --rounds $(ROUNDS)
	@Benchmarks/peers/runs.sh "$$($(SWIFT_BUILD) -c release --show-bin-path)/holdfast" --rounds $(ROUNDS) --delay 1ms

bench-growth: setup-tools #: six loads from Python at their usual size and at ten times that, beside DBOS
	@scripts/setup.sh peers
	$(SWIFT_BUILD) -c release --product holdfast
	@Benchmarks/peers/growth.sh "$$($(SWIFT_BUILD) -c release --show-bin-path)/holdfast"

bench-transactions: setup-tools #: transaction steps beside those of DBOS, and the cost of checking reads
	@scripts/setup.sh peers
	$(SWIFT_BUILD) -c release --product holdfast
	@Benchmarks/peers/transactions.sh "$$($(SWIFT_BUILD) -c release --show-bin-path)/holdfast"
	@Benchmarks/peers/beside-dbos.sh Benchmarks/peers/runs/commit_lock.py \
		"$$($(SWIFT_BUILD) -c release --show-bin-path)/holdfast"

bench-serving: setup-tools #: how long a served run takes to start, to deliver a token, and to go on after a kill
	$(SWIFT_BUILD) -c release --product holdfast
	@Benchmarks/serving/run.sh "$$($(SWIFT_BUILD) -c release --show-bin-path)/holdfast"

bench-trouble: setup-tools #: what runs that wait for PostgreSQL cost the store, and a chat behind a batch (25 minutes)
	@scripts/setup.sh peers
	$(SWIFT_BUILD) -c release --product holdfast
	@Benchmarks/peers/beside-dbos.sh Benchmarks/trouble/measure_trouble.py \
		"$$($(SWIFT_BUILD) -c release --show-bin-path)/holdfast"

bench-archive: setup-tools #: the memory that the archive saves, and how quickly it moves and finds runs
	@scripts/setup.sh peers
	$(SWIFT_BUILD) -c release --product holdfast
	@Benchmarks/archive/run.sh "$$($(SWIFT_BUILD) -c release --show-bin-path)/holdfast"

bench-waiting: setup-tools #: durable runs that wait: a thousand for a slow model, one for a job at each step
	$(SWIFT_BUILD) -c release --product holdfast
	@python3 Benchmarks/peers/agents/waiting.py "$$($(SWIFT_BUILD) -c release --show-bin-path)/holdfast"

.PHONY: bench-shards
bench-shards: setup-tools #: a Redis Cluster with 1, 3 and 6 shards beside a single store
	$(SWIFT_BUILD) -c release --product holdfast
	@python3 -B Benchmarks/peers/agents/shards.py "$$($(SWIFT_BUILD) -c release --show-bin-path)/holdfast"

bench-documents: setup-tools #: search the Cranfield collection (CRANFIELD=folder) beside LlamaIndex and rank-bm25
	$(SWIFT_BUILD) -c release --product holdfast
	@Benchmarks/peers/documents.sh "$$($(SWIFT_BUILD) -c release --show-bin-path)/holdfast" "$(CRANFIELD)"

bench-gateway: setup-tools #: the gateway beside the Swift API and a bare HTTP route, and 10,000 idle streams
	$(SWIFT_BUILD) -c release --product holdfast
	$(SWIFT_BUILD) -c release --product holdfast-bench
	@Benchmarks/gateway/run.sh "$$($(SWIFT_BUILD) -c release --show-bin-path)"

other-locks: setup-tools ## find the known bugs of lock libraries from PyPI, and pass their repairs (some 10 minutes)
	@scripts/build.sh --product holdfast
	@scripts/other_locks.py --holdfast "$$($(SWIFT_BUILD) --show-bin-path)/holdfast"

.PHONY: known-races
known-races: setup ## find the published races of projects from PyPI, and pass their repairs
	@scripts/build.sh --product holdfast
	@scripts/known_races.py --holdfast "$$($(SWIFT_BUILD) --show-bin-path)/holdfast"

.PHONY: other-agents
other-agents: setup-tools ## test small agents for crashes and races, on other frameworks and on ours
	@scripts/build.sh --product holdfast
	@scripts/other-agents.sh

soak: setup-program ## a million lock cycles, optimised, with failures among them; fails if anything leaks
	$(SWIFT_BUILD) -c release --product holdfast-bench
	@"$$($(SWIFT_BUILD) -c release --show-bin-path)/holdfast-bench" soak --cycles 1000000

clean: ## remove build output and what the demo left; the cache of `make package` stays
	$(SWIFT) package clean
	rm -rf .build/shipped .build/shipped.lock .holdfast dist
