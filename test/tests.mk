# The Makefile includes this file. docs/development/tests.md describes the three tiers of tests.

##@ More tests

GATE_TAGS := $(TAGS),integration
SLOW_TAGS := $(GATE_TAGS),slow

# TEST_TIMEOUT ends a package that hangs. The slow tests of test/e2e start whole installations, which takes over half an hour
# beside the other packages. So do the tests of test/runbooks, and test/upgrades grows with each release.
TEST_ENV     := RADIAL_BIN=$(BIN)
TEST_TIMEOUT ?= $(if $(filter race fault ci-main long-main long-changed long-real-node test-realnode,$@),90m,25m)
FUZZTIME     ?= 30s
SOAKTIME     ?= 20m
PROMISESTIME ?= 10m
HISTORIES    ?= 100

# Many tests wait for servers, so more packages run at once than there are cores. `make check` runs go vet.
# The linker, the tests and the programs that they start are short-lived, so they trade memory for speed.
TEST_JOBS    ?= $(shell expr $$(getconf _NPROCESSORS_ONLN) + 1)
TEST_GOGC    := 400
GO_TEST_FLAGS = -vet=off -timeout=$(TEST_TIMEOUT)
TESTRUN       = $(TEST_ENV) GOGC=$(TEST_GOGC) $(BIN)/testrun -jobs=$(TEST_JOBS) $(SKIPS)

RETRY := -flaky=$(CURDIR)/test/flaky.txt

# With CHECK_SKIPS=1, as in .ci/run, a skip fails the run unless the list expects it on a machine like this one.
LACKS = $(if $(filter 1,$(CONTAINERS)),,containers) $(if $(shell command -v micromamba;),,micromamba)
SKIPS = $(if $(filter 1,$(CHECK_SKIPS)),-skips=$(CURDIR)/test/skips.txt -without='$(strip $(LACKS))')

# part NAME runs one part of a tier. Its arguments follow: flags of testrun, packages, --, and flags of go test.
RESULTS = $(BIN)/test-results
part    = $(TESTRUN) -results=$(RESULTS) -part=$(1) $(if $(filter 1,$(CHECKED)),-except=./test/architecture -skip='$(SURFACE_TESTS)')

# `make check` runs test/architecture and these tests. With CHECKED=1, as in .ci/run, they do not run again.
SURFACE_TESTS := TestReleasedInterfacesStillExist TestReleasedConfigurationKeysStillExist TestReleasedRoutesStillExist

# run-parts JOBS TARGETS runs all parts, also after a failure. summary ends a recipe that began with start.
start     = rm -rf $(RESULTS); mkdir -p $(RESULTS); failed=
run-parts = $(MAKE) --no-print-directory -k -j$(1) $(2) || failed=1
summary   = $(TESTRUN) -report -results=$(RESULTS) || failed=1; echo "The tests took $$SECONDS seconds."; \
	[ -z "$$failed" ] || { echo "Tests failed: see the lines with FAIL and *** above." >&2; exit 1; }

.PHONY: testrun
testrun:
	$(BUILD) -ldflags "-s -w" -o $(BIN)/ ./tools/testrun

.PHONY: test-short
test-short: testrun ## Run go test ./..., which starts no cluster and no server, and print its summary
	@$(TESTRUN) -tags=$(TAGS) ./... -- $(GO_TEST_FLAGS) $(TESTFLAGS) && echo "The tests took $$SECONDS seconds."

PACKAGES ?= ./...

.PHONY: cover
cover: ## Report how much of PACKAGES (./...) their own quick tests run, and write bin/coverage.html
	@mkdir -p $(BIN)
	$(TEST_ENV) go test $(GO_TEST_FLAGS) -coverprofile=$(BIN)/coverage.out $(TESTFLAGS) $(PACKAGES)
	go tool cover -html=$(BIN)/coverage.out -o $(BIN)/coverage.html
	@go tool cover -func=$(BIN)/coverage.out | awk 'END {print "The tests ran " $$NF " of the statements."}'

.PHONY: test
test: demo-programs testrun ## Run the quick tests, and adoption, Recipes, the chart and the walkthrough with the programs of the demo
	@$(start); $(call run-parts,1,gate-quick gate-main-job); $(summary)

# A ready-made Kubernetes may lack the admission policies, so the gate compiles its own.
.PHONY: test-integration
test-integration: COMPILE := 1
test-integration: test-programs test ## Run make test, and the tests with PostgreSQL, clusters and a browser, before a merge
	@$(start); $(call run-parts,1,gate-main); $(call run-parts,2,gate-browser gate-dashboard gate-devcluster); $(summary)

.PHONY: test-all
test-all: ## Run make test-integration and make test-slow
	@$(MAKE) --no-print-directory -k -j1 test-integration test-slow

.PHONY: test-slow
test-slow: ## Run the slow tests: make test-ci and make test-long
	@$(MAKE) --no-print-directory -k -j1 test-ci test-long

.PHONY: test-ci
test-ci: ci-programs ## Run all slow tests except those of test/long.txt, or one SLOW_PART of them
	@$(start); $(call run-parts,1,ci-main); $(if $(CI_AFTER),$(call run-parts,2,$(CI_AFTER));) $(summary)

# The real node runs alone, because it changes the machine's network.
.PHONY: test-long
test-long: slow-programs aws ## Run the slow tests that CI leaves out; as root this changes the network while it runs
	@$(start); $(call run-parts,1,long-main); \
	$(call run-parts,2,long-older-kubernetes long-dashboard long-devcluster); \
	$(call run-parts,1,long-real-node); \
	[ -d $(BIN)/older-kubernetes ] || echo "NOT TESTED: Kubernetes $(OLDER_KUBERNETES), which needs micromamba and conda-forge." \
	  "Its tests ran on the development cluster instead, with the webhook."; \
	$(summary)

# The programs take long to build, so that waits until a test is known to need them.
.PHONY: test-long-changed
test-long-changed: testrun ## Run the tests of test/long.txt that belong to what has changed since BASE (main); LIST=1 only names them
	@tests=$$($(call slow-tests,-list $(CHANGED_LONG_TESTS))) || exit 1; \
	echo "$${tests:-No test of test/long.txt belongs to what has changed since $(BASE).}"; \
	[ -n "$$tests" ] && [ "$(LIST)" != 1 ] || exit 0; \
	$(start); $(call run-parts,1,slow-programs aws); [ -z "$$failed" ] || exit 1; \
	$(call run-parts,1,long-changed); $(summary)

##@ Programs that the tests need (the targets for tests get them by themselves)

TEST_CLUSTER := $(BIN)/devcluster $(BIN)/kubectl

.PHONY: test-programs
test-programs: core-programs $(TEST_CLUSTER) $(BIN)/helm $(BIN)/registry testrun postgresql browser
test-programs: ## Build and install what tests with the tag integration need
	$(BUILD) -ldflags "-s -w" -o $(BIN)/example-extension ./examples/extension
	@tools/install.sh bash-completion

.PHONY: ci-programs
ci-programs: test-programs programs opentofu promtool helm3 older-kubernetes database-servers
	@tools/install.sh pgbouncer

.PHONY: slow-programs
slow-programs: ci-programs databases tools $(BIN)/prebuilt/devcluster
slow-programs: $(if $(filter 1,$(CONTAINERS)),real-node-programs) ## Build and install what tests with the tag slow need

.PHONY: browser
browser:
	@if $(HAS_NODE); then $(MAKE) --no-print-directory -s web/node_modules/.package-lock.json && \
	  { [ -n "$$CHROMIUM" ] || command -v chromium >/dev/null || tools/install.sh chromium fonts-dejavu-core; }; fi

.PHONY: last-release
last-release: ## Build LAST_RELEASE with its chart into bin/last-release/, for upgrades on the real node (needs the git history)
	@tools/build-release.sh $(LAST_RELEASE) $(BIN)/last-release

# cache-key FILES is a checksum of the sources of some programs, and of the compiler with its flags.
cache-key = $$({ go version; echo '$(GOFLAGS)'; sha256sum $(sort $(1)); } | sha256sum | cut -c1-32)

# The workflows cache the programs that few changes affect under these keys.
.PHONY: cache-keys
cache-keys:
	@echo "kubernetes=$(call cache-key,$(DEVCLUSTER_SOURCES))"
	@echo "tools=$(call cache-key,Makefile $(wildcard tools/helm/go.* tools/registry/go.*))"

##@ More tests

# These packages test Radial's main job. Their tests with the tag integration may need only the programs of the demo.
MAIN_JOB := ./internal/controllers/adoption ./test/e2e ./internal/controllers/recipe ./test/chart

# Packages start in the order of the arguments. The longest start first, so that none runs alone at the end.
LONGEST_GATE := ./internal/cli ./internal/controlplane/change/deployment ./provider/conformance ./test/promises
LONGEST_SLOW := ./test/e2e ./test/promises ./test/upgrades ./cmd/radial-server ./internal/controllers/adoption ./test/recipes \
	./test/release ./test/gomodule ./test/promises/twin ./internal/cli ./test/chart ./test/rollback ./providers/s3 ./test/fault

# These adoption tests run a second time on OLDER_KUBERNETES, where the webhook holds rollouts. CI has those of WEBHOOK_TESTS.
WEBHOOK_TESTS := MatchesMutate|EveryKindIsHeld|HoldReleases|EveryKindSurvives
OLDER_TESTS   ?= MatchesModel|RollsOutOnce|ServerSideApply|GitOps|QueueStays|RecoveryFrom|FirstPods|OfHelm|WithoutReplicas|OptingOut|UndoIs

on-older-kubernetes = RADIAL_TEST_CLUSTER=older $(call part,older-kubernetes) -tags=$(SLOW_TAGS) ./internal/controllers/adoption \
	-- $(GO_TEST_FLAGS) $(1) $(TESTFLAGS)

# These packages run a second time on PostgreSQL.
EITHER_STORE := ./internal/server ./internal/store/seal

# in-browser COMMAND runs a command in web/, or says why it cannot.
in-browser = if $(HAS_NODE); then cd web && export $(TEST_ENV) GOGC=$(TEST_GOGC) && $(1); \
	else echo "NOT TESTED: the dashboard, which needs a newer Node.js or micromamba."; fi

.PHONY: gate-quick gate-main-job gate-main gate-devcluster gate-dashboard gate-browser
gate-quick:
	@$(call part,quick) -tags=$(TAGS) ./... -- $(GO_TEST_FLAGS) $(TESTFLAGS)
gate-main-job: TEST_ENV := RADIAL_BIN=$(BIN)/demo
gate-main-job:
	@$(call part,main) -shared-cluster=controllers -tags=$(GATE_TAGS) -only=integration $(MAIN_JOB) -- $(GO_TEST_FLAGS) $(TESTFLAGS)
gate-main:
	@$(call part,main) -shared-cluster=engine -shared-cluster=controllers -tags=$(GATE_TAGS) -only=integration -except='$(MAIN_JOB)' \
	  $(LONGEST_GATE) ./... -- $(GO_TEST_FLAGS) $(TESTFLAGS)
gate-devcluster:
	@cd devcluster && $(call part,devcluster) -tags=$(GATE_TAGS) ./internal/... -- $(GO_TEST_FLAGS) $(TESTFLAGS)
gate-dashboard:
	@$(call in-browser,npm test)
gate-browser:
	@$(call in-browser,npx playwright test --grep @gate)

# slow-tests ARGUMENTS runs the slow tests of some packages without those of test/long.txt, or only those.
slow-tests = $(call part,main) $(RETRY) -tags=$(SLOW_TAGS) -only=slow -long=test/long.txt $(1) -- $(GO_TEST_FLAGS) $(TESTFLAGS)

# SLOW_PART names the packages that make test-ci runs, and the targets that follow them. A package that runs twice does so within one
# part, because each run skips tests that the other has. A new package belongs to the part other.
SLOW_PART := all

packages.all           = $(LONGEST_SLOW) ./...
after.all              = ci-webhook ci-postgresql ci-dashboard
packages.upgrades      = ./test/upgrades ./cmd/radial-server
packages.installations = ./test/e2e ./test/chart
after.installations    = ci-dashboard
packages.controllers   = ./internal/controllers/adoption ./test/promises ./test/promises/twin
after.controllers      = ci-webhook
packages.other         = -except='$(packages.upgrades) $(packages.installations) $(packages.controllers)' $(packages.all)
after.other            = ci-postgresql

CI_PACKAGES = $(or $(packages.$(SLOW_PART)),$(error SLOW_PART must be upgrades, installations, controllers or other))
CI_AFTER    = $(after.$(SLOW_PART))

# These browser tests check what the dashboard shows to whom.
CI_BROWSER_TESTS := access.spec

.PHONY: ci-main ci-webhook ci-postgresql ci-dashboard
ci-main:
	@$(call slow-tests,$(CI_PACKAGES))
ci-webhook:
	@$(call on-older-kubernetes,-run='$(WEBHOOK_TESTS)')
ci-postgresql:
	@RADIAL_TEST_STORE=postgres $(call part,postgresql) $(RETRY) -tags=$(SLOW_TAGS) $(EITHER_STORE) -- $(GO_TEST_FLAGS) $(TESTFLAGS)
ci-dashboard:
	@$(call in-browser,npx playwright test --grep $(CI_BROWSER_TESTS) --grep-invert @gate)

CHANGED_LONG_TESTS = -only-long -changed-since='$(or $(BASE),$(error BASE is empty))' -covers=test/covers.txt $(packages.all)

.PHONY: long-main long-changed long-older-kubernetes long-devcluster long-dashboard long-real-node
long-main:
	@$(call slow-tests,-only-long $(packages.all))
long-changed:
	@$(call slow-tests,$(CHANGED_LONG_TESTS))
long-older-kubernetes:
	@$(call on-older-kubernetes,-run='$(OLDER_TESTS)')
# The development cluster sets GOGC itself only if it is empty, and its tests cover that.
long-devcluster: TEST_GOGC :=
long-devcluster:
	@cd devcluster && $(call part,devcluster) $(RETRY) -tags=$(SLOW_TAGS) ./e2e -- $(GO_TEST_FLAGS) $(TESTFLAGS)
long-dashboard:
	@$(call in-browser,npx playwright test --grep-invert '@gate|$(CI_BROWSER_TESTS)')
long-real-node:
	@if reason=$$(tools/can-run-containers.sh); then RADIAL_REAL_NODE=1 $(call part,real-node) $(RETRY) $(REAL_NODE_TESTS); \
	else echo "NOT TESTED: the real node: $$reason."; fi

# A machine can run only one real node, so the packages run one after another.
REAL_NODE_FLAGS = $(GO_TEST_FLAGS) -run=RealNode $(TESTFLAGS)
REAL_NODE_TESTS = -jobs=1 -tags=$(SLOW_TAGS) ./test/images ./test/runbooks ./internal/cli -- $(REAL_NODE_FLAGS)

# test/runbooks runs make push without a network, so its programs are compiled first.
.PHONY: real-node-programs
real-node-programs: programs realnode buildkit cloudnative-pg flux $(BIN)/registry $(BIN)/helm $(BIN)/mkimage $(BIN)/versitygw databases last-release browser
	@tools/install.sh nginx-light openssl curl locales

.PHONY: test-realnode
test-realnode: real-node-programs testrun ## Test real pods on this machine (needs root; modifies the host and restores it afterwards)
	cd devcluster && RADIAL_REAL_NODE=1 $(TESTRUN) -tags=$(SLOW_TAGS) ./e2e -- $(REAL_NODE_FLAGS)
	RADIAL_REAL_NODE=1 $(TESTRUN) $(REAL_NODE_TESTS)

# The shell reads the variables, because the name of a context may have any character.
.PHONY: test-recipes
test-recipes: ## Run the bundled databases in the cluster CONTEXT, with the images that it pulls; also PRODUCTS, SETTINGS and NAMESPACE
	$(if $(CONTEXT),,$(error name the cluster, as in make test-recipes CONTEXT=staging (see kubectl config get-contexts)))
	@$(BUILD) -ldflags "$(STAMP)" -o $(BIN)/ ./cmd/radial ./tools/recipecheck
	@$(BIN)/recipecheck -radial=$(BIN)/radial -context="$$CONTEXT" -namespace="$$NAMESPACE" -products="$$PRODUCTS" -settings="$$SETTINGS"

.PHONY: test-flux
test-flux: core-programs $(BIN)/helm postgresql
test-flux: $(TEST_CLUSTER) $(BIN)/registry $(BIN)/versitygw flux testrun ## Test with the real controllers of Flux (needs root for a network namespace)
	@tools/install.sh iproute2
	$(TESTRUN) -tags=$(SLOW_TAGS) ./internal/controllers/adoption ./internal/controllers/deploymenttemplate ./test/promises/twin \
	  ./test/rollback -- $(GO_TEST_FLAGS) -run='^TestFlux$$' $(TESTFLAGS)

.PHONY: test-dashboard
test-dashboard: build $(BIN)/helm browser ## Run all tests of the dashboard, in Chromium
	@$(call in-browser,npm test && npx playwright test)

# By default each process waits a second at its exit, and the tests of the command line start hundreds.
race race-short: export GORACE := atexit_sleep_ms=0

# These packages share state between goroutines. The detector compiles all dependencies again, so the packages that import
# Kubernetes' clients are left to `make race`. So are the SQLite store's own tests, which take minutes with it.
CONCURRENT := ./internal/runtime/... ./internal/platform/process ./internal/platform/httpclient ./internal/store/changefeed \
	./internal/store/seal ./internal/controlplane/request/audit ./internal/controlplane/request/quota ./internal/controlplane/request/worker \
	./internal/controlplane/request/reconcile

.PHONY: race-short
race-short: testrun ## Run the quick tests of the concurrent packages with the race detector (needs a C compiler)
	CGO_ENABLED=1 $(TESTRUN) -tags=$(TAGS) $(CONCURRENT) -- $(GO_TEST_FLAGS) -race $(TESTFLAGS)

.PHONY: race
race: slow-programs ## Run the Go tests of all tiers with the race detector
	CGO_ENABLED=1 $(TESTRUN) -tags=$(SLOW_TAGS) $(LONGEST_SLOW) ./... -- $(GO_TEST_FLAGS) -race $(TESTFLAGS)
	CGO_ENABLED=1 RADIAL_TEST_STORE=postgres $(TESTRUN) -tags=$(SLOW_TAGS) $(EITHER_STORE) -- $(GO_TEST_FLAGS) -race $(TESTFLAGS)

##@ Comparisons, faults and benchmarks

.PHONY: compat
compat: build $(BIN)/registry opentofu
compat: testrun ## Replay Radius client requests (RADIUS_CHECKOUT and others; see docs/development/comparisons.md)
	$(TESTRUN) -tags=$(SLOW_TAGS) ./test/radius -- $(GO_TEST_FLAGS) $(TESTFLAGS)

.PHONY: conformance
conformance: real-bicep ## Compare the Bicep compiler with Microsoft's (BICEP_CHECKOUT and others; see docs/development/comparisons.md)
	$(TEST_ENV) go run ./test/bicep $(CONFORMANCEFLAGS)

# Packages with crash or race tests read RADIAL_FAULT. A normal run samples their fault injection points, and `make
# fault` runs all of them.
FAULT_PACKAGES = $(shell git grep -lwE 'RADIAL_FAULT|storetest\.Run' -- '*_test.go' ':!devcluster' | \
	xargs -n1 dirname | sort -u | sed 's|^|./|')

.PHONY: fault
fault: slow-programs ## Run the crash and race tests at every fault injection point
	RADIAL_FAULT=all $(TESTRUN) -tags=$(SLOW_TAGS) $(FAULT_PACKAGES) -- $(GO_TEST_FLAGS) $(TESTFLAGS)
	RADIAL_FAULT=all RADIAL_TEST_STORE=postgres $(TESTRUN) -tags=$(SLOW_TAGS) $(EITHER_STORE) -- $(GO_TEST_FLAGS) $(TESTFLAGS)

# PROGRAMS_DIR is a directory with the programs of another version, such as bin/last-release. Its folder installation has their manifests.
PROMISES_ENV = RADIAL_PROMISES=$(PROMISESTIME) RADIAL_PROGRAMS=$(abspath $(PROGRAMS_DIR)) RADIAL_HISTORY=$(abspath $(HISTORY)) \
	RADIAL_MANIFESTS=$(if $(PROGRAMS_DIR),$(abspath $(wildcard $(PROGRAMS_DIR)/installation))) \
	RADIAL_WITHOUT='$(WITHOUT)' RADIAL_UPGRADE=$(UPGRADE) RADIAL_TEST_STORE=$(STORE) $(if $(SEED),RADIAL_SEED=$(SEED))

.PHONY: promises
promises: $(if $(PROGRAMS_DIR),$(if $(UPGRADE),core-programs),core-programs) $(TEST_CLUSTER) $(BIN)/registry postgresql
promises: opentofu ## Check the guarantees about data and tenants with generated histories for PROMISESTIME (10m); also SEED, WITHOUT, HISTORY, STORE, UPGRADE and PROGRAMS_DIR
	rm -rf $(BIN)/promises && mkdir $(BIN)/promises
	$(TEST_ENV) $(PROMISES_ENV) go test -tags=$(SLOW_TAGS) -vet=off -v -count=1 -timeout=0 -artifacts -outputdir=$(BIN)/promises \
	  -run='^TestGeneratedHistoriesKeepThePromises$$' ./test/promises

.PHONY: twins
twins: $(if $(PROGRAMS_DIR),,core-programs) $(TEST_CLUSTER) $(BIN)/helm $(BIN)/registry postgresql
twins: helm3 ## Check that Radial makes no outage worse than a plain Secret does, in HISTORIES (100) histories; also SEED, HISTORY and PROGRAMS_DIR
	rm -rf $(BIN)/twins && mkdir $(BIN)/twins
	$(TEST_ENV) $(PROMISES_ENV) RADIAL_TWINS=$(HISTORIES) go test -tags=$(SLOW_TAGS) -vet=off -v -count=1 -timeout=0 \
	  -artifacts -outputdir=$(BIN)/twins -run='^TestBadDaysAreNoWorseWithRadial$$' ./test/promises/twin

.PHONY: soak
soak: core-programs $(TEST_CLUSTER) $(BIN)/registry postgresql
soak: opentofu ## Run generated histories on three replicas with faults for SOAKTIME (20m); its logs stay in bin/soak
	rm -rf $(BIN)/soak && mkdir $(BIN)/soak
	$(TEST_ENV) RADIAL_SOAK=$(SOAKTIME) go test -tags=$(SLOW_TAGS) -vet=off -v -count=1 -timeout=0 -artifacts -outputdir=$(BIN)/soak ./test/soak

.PHONY: promises-breaks
promises-breaks: core-programs $(TEST_CLUSTER) $(BIN)/registry $(if $(WIDE),opentofu)
promises-breaks: postgresql ## Measure whether make promises notices ten faults that are added on purpose; also BREAK, SEED and WIDE
	rm -rf $(BIN)/$@ && mkdir $(BIN)/$@
	$(TEST_ENV) RADIAL_BREAKS=$(if $(WIDE),wide,narrow) RADIAL_SEED=$(SEED) go test -tags=$(SLOW_TAGS) -vet=off -v -count=1 -timeout=0 \
	  -artifacts -outputdir=$(BIN)/$@ -run='^TestGeneratedHistoriesCatchEachBreak$$/$(BREAK)' ./test/promises

.PHONY: fuzz
fuzz: ## Run every fuzz target for FUZZTIME (30s)
	@$(TEST_ENV) tools/fuzz.sh $(FUZZTIME) $(SLOW_TAGS)

# BESIDE is the commit with whose programs the benchmarks take turns, or "last" for the last release.
BESIDE_BIN = $(BIN)/beside/$(shell git rev-parse --short=8 $(patsubst last,$(LAST_RELEASE),$(BESIDE)))

.PHONY: bench
bench: build tools ## Run the benchmarks for docs/reference/performance.md (BENCHFLAGS='-only adopt,fleet' BESIDE=last)
	cd test/bench/river && $(BUILD) -o $(BIN)/bench-river .
ifdef BESIDE
	tools/build-release.sh $(or $(notdir $(BESIDE_BIN)),$(error BESIDE names no commit of this clone)) $(BESIDE_BIN)
	ln -sf $(BIN)/devcluster $(BIN)/registry $(BIN)/helm $(BESIDE_BIN)/
endif
	$(TEST_ENV) go run ./test/bench $(if $(BESIDE),-beside $(BESIDE_BIN)) $(BENCHFLAGS)
