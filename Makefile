# What people type. The build itself is CMake's (CMakePresets.json); everything here may be called from a bare
# Debian 12 with git, make and apt.
BUILD := build
JOBS := $(shell nproc)
# Tests with random worlds also take some seeds that come from the commit.
export HOMEPORT_COMMIT_SEED := $(shell printf '%d' "0x$$(git rev-parse --short=7 HEAD 2>/dev/null || echo 1)")
SOURCES = $(shell git ls-files -co --exclude-standard '*.h' '*.cc' ':!tests/compat/7e245da')
LINTERS := clang-tidy eslint flake8 mypy node-typescript

.DEFAULT_GOAL := help
.PHONY: help deps configure build demo sim fuzz bench check format format-check lint analyze clean

help:  ## This list
	@awk -F ':.*##' '/^[a-z-]+:.*##/ {printf "  make %-17s%s\n", $$1, $$2}' Makefile

deps:  ## Install what is needed to build, from Debian
	@scripts/install-deps.sh

configure: deps
	@cmake --preset release --log-level=WARNING

build: configure  ## build/bin/homeport, homeportd, and homeport-wan for tests
	@cmake --build $(BUILD) --parallel $(JOBS) --target homeport homeportd homeport-wan

demo: build  ## Three regions on this machine, a story through them, and a check
	@$(BUILD)/bin/homeport demo

.PHONY: sdk chat
sdk: deps  ## The TypeScript SDK, in sdk/typescript/dist
	@sdk/typescript/scripts/build.sh

chat: build sdk  ## The web chat on a temporary cluster of two regions
	@HOMEPORT_BIN=$(abspath $(BUILD))/bin node examples/web-chat/local.js --open

# The Debian revision of the packages. Raise it to ship a new build of the same version.
DEB_REVISION := 1
.PHONY: deb
deb: build  ## The Debian 12 packages homeport and libhomeport-dev, in build/packages
	@scripts/install-deps.sh binutils dpkg-dev
	@python3 -B packaging/build_deb.py --build $(BUILD) --revision $(DEB_REVISION)

# ---- The two tiers of tests: CONTRIBUTING.md.
.PHONY: test test-all test-release test-fuzz test-asan test-tsan test-deps test-programs
# A regular expression: run the tests whose names match it, whatever their tier.
TESTS :=
RUN_TESTS = scripts/run_tests.py --filter '$(TESTS)'
# Files and folders: lint only these.
FILES :=
LINT = scripts/lint.py --build $(BUILD) $(FILES)
SUBMAKE = $(MAKE) --no-print-directory --jobs=1

test-deps: sdk
	@scripts/install-deps.sh chromium chromium-driver curl etcd-client etcd-server iproute2 jq \
	  libfaketime btrfs-progs openssl prometheus python3-jsonschema python3-yaml python3-zmq \
	  stunnel4 $(LINTERS)

test-programs: configure test-deps
	@cmake --build $(BUILD) --parallel $(JOBS)

# clang-tidy gets the processor time that the tests leave, and has ended before the tests that count
# real seconds begin. The other linters come first: `npm ci` replaces modules that tests load.
test: deps  ## The fast tier, which CI runs; TESTS=REGEX runs only the tests that match
ifeq ($(TESTS),)
	@scripts/phases.py \
	  --require packages "$(SUBMAKE) test-deps" \
	  --require linters "$(LINT) --tidy no" \
	  --require programs "$(SUBMAKE) build" \
	  --require "test programs" "cmake --build $(BUILD) --parallel $(JOBS)" \
	  --background clang-tidy "$(LINT) --tidy only" \
	  --check "parallel tests" "$(RUN_TESTS) fast --build $(BUILD) --part parallel" \
	  --check "serial tests" "$(RUN_TESTS) fast --build $(BUILD) --part serial"
else
	@$(SUBMAKE) test-programs
	@$(RUN_TESTS) fast --build $(BUILD)
endif

ALL_TESTS := analyze test-release test-fuzz test-asan test-tsan models-test runbooks upgrade-test \
  deb-test deployment-test install-test helm-test docker-test
test-all: deps  ## Everything: analyze, the four targets below, runbooks and every target named *-test
	@scripts/phases.py $(foreach part,$(ALL_TESTS),--check $(part) "$(SUBMAKE) $(part) SCENARIOS=all")

test-release: test-programs  ## The fast and the slow tests of the release build
	@$(RUN_TESTS) all --build $(BUILD)

test-fuzz: fuzzer  ## A few seconds of libFuzzer for each target
	@tests/fuzz/run.sh 3

export TSAN_OPTIONS ?= suppressions=$(CURDIR)/cmake/tsan.supp halt_on_error=1
test-asan:  ## The core tests under AddressSanitizer and UndefinedBehaviorSanitizer
test-tsan:  ## The core tests that have threads, under ThreadSanitizer
test-asan test-tsan: test-%: test-deps
	@cmake --preset $* --log-level=WARNING
	@cmake --build build-$* --parallel $(JOBS)
	@$(RUN_TESTS) core --build build-$*

MODELS := $(patsubst tests/%.cpp,$(BUILD)/%,$(wildcard tests/models/*.cpp))
$(BUILD)/models/%: tests/models/%.cpp | deps
	@mkdir -p $(@D)
	$(CXX) -O2 -std=c++17 -w $< -o $@

.PHONY: models-test
models-test: $(MODELS)  ## The protocol models, with all their rules and with single rules left out
	@scripts/phases.py --check "C++ models" "tests/models/check_programs.py $(BUILD)/models" \
	  --check "node models" "timeout --foreground --verbose 30m tests/models/nodes/check.py"

SEEDS := 1000
sim: configure  ## Simulated worlds of the quorum queue: SEEDS=1000
	@cmake --build $(BUILD) --parallel $(JOBS) --target homeport-sim
	@$(BUILD)/bin/homeport-sim --seeds $(SEEDS)

SOAK_FROM := 1000000
SOAK_SEEDS := 15000
.PHONY: soak
soak: configure  ## Simulated failovers with fresh seeds; resumes: SOAK_FROM=1000000 SOAK_SEEDS=15000
	@cmake --build $(BUILD) --parallel $(JOBS) --target replicator_test gateway_worlds_test nodes_test
	@scripts/soak.py --build $(BUILD) --first $(SOAK_FROM) --seeds $(SOAK_SEEDS) --jobs $(JOBS)

.PHONY: fuzzer
fuzzer: deps
	@scripts/install-deps.sh clang libclang-rt-14-dev
	@cmake --preset fuzz --log-level=WARNING
	@cmake --build build-fuzz --parallel $(JOBS) --target homeport-fuzz homeport-fuzz-replay

FUZZ_SECONDS := 60
fuzz: fuzzer  ## libFuzzer, with clang: FUZZ_SECONDS=60 for each target
	@tests/fuzz/run.sh $(FUZZ_SECONDS)

# Options of bench/compare.py.
BENCH :=
bench: build  ## Homeport beside PostgreSQL, Redis and NATS, and under overload: BENCH="--only queue"
	@bench/baselines/install.sh
	@cmake --build $(BUILD) --parallel $(JOBS) --target bare_quorum
	@bench/compare.py --bin $(BUILD)/bin --results $(BUILD)/bench.json --chart $(BUILD)/bench.svg $(BENCH)

# The commits to upgrade from: by default, every release. Each is built in build-from/COMMIT.
FROM := 9b9a805 7e245da
FROM_COMMITS = $(foreach name,$(FROM),$(or $(shell git rev-parse -q --verify --short=7 '$(name)^{commit}'), \
  $(error $(name) is not a commit of this clone: fetch more history, or say FROM=COMMIT)))
.PHONY: upgrade-test
upgrade-test: build  ## A rolling upgrade from each release, under traffic; or FROM=COMMIT
	@scripts/phases.py $(foreach commit,$(FROM_COMMITS),--check "from $(commit)" "$(SUBMAKE) upgrade-from-$(commit)")

upgrade-from-%:
	@scripts/build-commit.sh $* build-from/$*
	@python3 tests/scenarios/run.py --upgrade-from build-from/$*/bin docker/scenarios/rolling_restart.toml
	@HOMEPORT_BIN=$(CURDIR)/build/bin HOMEPORT_OLD_BIN=$(CURDIR)/build-from/$*/bin \
	  python3 -B tests/e2e/upgrade_test.py from_release

.PHONY: references
references: build  ## Generate the manual's lists of commands and metrics from the programs
	@HOMEPORT_BIN=$(CURDIR)/build/bin python3 -B tests/docs/references_test.py --write

.PHONY: runbooks
runbooks: build  ## The runbooks of docs/operate/operations.md, by hand, as over several machines
	@HOMEPORT_BIN=$(CURDIR)/build/bin python3 -B tests/e2e/runbooks.py

.PHONY: deb-test deployment-test install-test helm-test
deb-test: deb  ## The packages on a fresh Debian 12 under systemd; needs root
	@scripts/install-deps.sh debootstrap systemd-container
	@python3 -B tests/packaging/deb_test.py $(BUILD)/packages

deployment-test: deb  ## The commands of docs/operate/deployment.md, on ten containers; needs root
	@scripts/install-deps.sh debootstrap iproute2 systemd-container
	@python3 -B tests/packaging/deployment_test.py $(BUILD)/packages

install-test: deps  ## Build and install a fresh clone of the last commit
	@python3 -B tests/packaging/source_install_test.py

helm-test: build  ## The Helm chart
	@python3 -B tests/kubernetes/chart_test.py

# Where root is needed: an engine, and containers' addresses.
ENGINE = docker/engine.sh
COMPOSE = docker-compose -p homeport -f docker/compose.yaml
# PREBUILT=--prebuilt takes build/bin instead of compiling inside; only on Debian 12.
PREBUILT :=
.PHONY: docker-deps docker-up docker-down docker-logs docker-test
docker-deps:
	@scripts/install-deps.sh $$(command -v dockerd >/dev/null || echo docker.io) docker-compose debootstrap iptables binutils ca-certificates apparmor libfaketime

docker-up: docker-deps  ## Three regions of three nodes in containers, with Prometheus: docker/README.md
	@DOCKER_HOST=$$($(ENGINE) start) && export DOCKER_HOST && docker/image.sh $(PREBUILT) && $(COMPOSE) up -d
	@echo "make: docker/homeport status shows it, and make docker-down ends it"

docker-down:  ## End them and remove their data
	@$(ENGINE) run $(COMPOSE) down -v --remove-orphans
	@$(ENGINE) stop

docker-logs:  ## What they say
	@$(ENGINE) run $(COMPOSE) logs --tail 100

# Names of docker/scenarios, or all: those, a random mix, and a rolling upgrade from FROM.
# The usual ones take about 10 minutes, all about 45 and the build of FROM.
SCENARIOS := replica_killed zone_lost asymmetric_cut flapping_link region_cut_off node_killed
docker-test: PREBUILT := $(shell . /etc/os-release && [ "$$ID$$VERSION_ID" = debian12 ] && echo --prebuilt)
docker-test: docker-deps build  ## Scenarios in containers: SCENARIOS="zone_lost ..." or all
	@$(ENGINE) run sh -c 'docker/image.sh $(PREBUILT) && python3 tests/scenarios/run.py --backend docker \
	  $(if $(filter all,$(SCENARIOS)),docker/scenarios/*.toml --seed 1,$(SCENARIOS:%=docker/scenarios/%.toml))'
ifneq ($(filter all,$(SCENARIOS)),)
	@$(if $(PREBUILT),$(MAKE) --no-print-directory docker-upgrade-test,echo "make: no Debian 12: the upgrade is skipped" >&2)
endif

# With the image that docker-test has made. FROM is built here, and runs in the containers.
.PHONY: docker-upgrade-test
docker-upgrade-test:
	@$(SUBMAKE) $(FROM_COMMITS:%=docker-upgrade-from-%)

docker-upgrade-from-%:
	@scripts/build-commit.sh $* build-from/$*
	@$(ENGINE) run python3 tests/scenarios/run.py --backend docker --out scenario-runs/upgrade-$* \
	  --upgrade-from build-from/$*/bin docker/scenarios/rolling_restart.toml

check: format-check test  ## The format of all sources, and the fast tier

format:  ## Format all sources
	@clang-format -i $(SOURCES)

format-check: deps
	@clang-format --dry-run --Werror $(SOURCES)

lint:  ## Linters and type checkers, on the files newer than release 9b9a805; or FILES="PATH ..."
analyze:  ## The same with clang-tidy's path-sensitive analyzer, which is much slower
lint analyze: configure
	@scripts/install-deps.sh $(LINTERS)
	@cmake --build $(BUILD) --parallel $(JOBS) --target schemas
	@scripts/lint.sh && scripts/check_layers.py && $(LINT) $(if $(filter analyze,$@),--analyze)

clean:  ## Remove what was built
	@rm -rf $(BUILD) $(addprefix sdk/typescript/,build dist node_modules) examples/node_modules \
	  cli/console/node_modules
