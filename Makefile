# Run `make help` to list the targets. Binaries are written to bin/ and are not installed.

BIN := $(CURDIR)/bin

# A commit without a tag is a prerelease of the chart's version, such as 1.2.3-dev.g1a2b3c4d.
VERSION ?= $(shell git describe --tags --exact-match --dirty 2>/dev/null || \
	echo "$$(sed -n 's/^version: //p' charts/radial/Chart.yaml)-dev$$(git describe --always --dirty --exclude='*' 2>/dev/null | sed 's/^/.g/')")

# The benchmarks and the upgrades on the real node build the commit of the last release. CI builds no old commit.
LAST_RELEASE := 3748db2d6

# Radial is one module. The development cluster and the programs that only tests run have their own, so that their
# dependencies do not become Radial's.
OTHER_MODULES := $(patsubst %/go.mod,%,$(wildcard devcluster/go.mod tools/*/go.mod test/bench/*/go.mod))
PROGRAMS      := $(wildcard ./cmd/* ./providers/*/cmd/*)
CORE_PROGRAMS := ./cmd/radial ./cmd/radial-server ./cmd/radial-controller ./cmd/radial-helm ./cmd/radial-operator ./cmd/radial-provider-scripted
TOOLS         := $(BIN)/helm $(BIN)/registry $(BIN)/staticcheck $(BIN)/mkimage $(BIN)/versitygw

# All targets share the same build flags, so that each package is compiled only once. VCS stamping is disabled
# because it fails in an exported tree. The version is set through -ldflags instead. The tag leaves out gRPC's debug pages.
# Their templates would make the linker keep every exported method, and each program at least a quarter larger.
# Debug information would cost an eighth of the compiler's time. Stack traces and profiles do not need it.
export CGO_ENABLED := 0
TAGS               := grpcnotrace
export GOFLAGS     := $(shell go env GOFLAGS) -trimpath -buildvcs=false -gcflags=all=-dwarf=false -tags=$(TAGS)
BUILD := go build
STAMP := -X github.com/radial-project/radial/internal/core.Version=$(VERSION)

# Some tests run a second time on a Kubernetes release that needs the webhook.
OLDER_KUBERNETES ?= 1.34.3

# The GitOps tests run this release beside the Helm 4 of tools/helm.
HELM3 ?= 3.19.0

# They also run this Argo CD with its Redis. Flux is built from tools/flux.
ARGOCD_PACKAGES ?= argocd-cli 3.4.3 redis-server 7.4.7

# Terraform recipes are tested with these programs and providers.
OPENTOFU          ?= 1.11.5
OPENTOFU_PACKAGES ?= opentofu $(OPENTOFU) terraform 1.15.5 terraform-provider-helm 3.1.2 \
	terraform-provider-kubernetes 3.1.0 terraform-provider-random 3.9.0 terraform-provider-external 2.4.0 terraform-provider-local 2.9.0

# Radial's Bicep compiler is compared with this release of Microsoft's.
BICEP_PACKAGES ?= bicep 0.29.47 dotnet 8.0.408

# This Neovim drives the language server.
NEOVIM ?= 0.12.2

# The dashboard's tools run on the Node.js in PATH if it is recent enough, and otherwise on this release.
NODEJS  ?= 26.10.0
HAS_NODE = tools/node.sh $(BIN)/node $(NODEJS)
export PATH := $(BIN)/node/bin:$(PATH)

# `make test-all` runs BuildKit and a real node where that is possible. CONTAINERS=0 leaves them out.
ifndef CONTAINERS
CONTAINERS := $(shell tools/can-run-containers.sh >/dev/null && echo 1)
endif
export CONTAINERS

.DEFAULT_GOAL := help
.DELETE_ON_ERROR:
SHELL := /bin/bash

# The help begins with these targets, in this order. It lists each other one under the heading (##@) that precedes its rule.
DAILY := demo build check-changed test-short test check test-integration test-long-changed dashboard docs

.PHONY: help
help:
	@awk -v daily='$(DAILY)' -f tools/help.awk $(MAKEFILE_LIST)
	@printf '\nVariables: VERSION KEEP NODE BUILD_IMAGE COMPILE MIRROR, and those of the tests in docs/development/tests.md\n'

##@ Build

.PHONY: build
build: programs $(BIN)/devcluster ## Build Radial's programs and the development cluster into bin/

.PHONY: programs
programs: ## Build only Radial's programs into bin/ (seconds with a warm cache)
	@mkdir -p $(BIN)
	$(BUILD) -ldflags "$(STAMP)" -o $(BIN)/ $(PROGRAMS)

# These are the programs of developer mode, which is all that the demo and `make test` run.
.PHONY: core-programs
core-programs:
	@mkdir -p $(BIN)
	$(BUILD) -ldflags "$(STAMP)" -o $(BIN)/ $(CORE_PROGRAMS)

.PHONY: dashboard
dashboard: web/node_modules/.package-lock.json ## Build the dashboard from web/ into the files that radial-server embeds (needs Node.js)
	cd web && npm run --silent build

.PHONY: docs
docs: ## Build the manual as a web site with search into dist/site (needs micromamba and Node.js)
	@$(HAS_NODE)
	tools/site/build.sh $(BIN)/site

.PHONY: pictures
pictures: core-programs $(BIN)/devcluster $(BIN)/helm browser ## Take the screenshots in docs/images again, in Chromium
	cd web && $(TEST_ENV) npx playwright test --config pictures

web/node_modules/.package-lock.json: web/package-lock.json
	@$(HAS_NODE)
	cd web && npm ci --loglevel=error

.PHONY: devcluster
devcluster: $(BIN)/devcluster ## Build the development cluster into bin/ (the first build compiles Kubernetes)

DEVCLUSTER_SOURCES := $(wildcard devcluster/*.go devcluster/go.mod devcluster/go.sum devcluster/build.sh) \
	$(filter-out %_test.go,$(wildcard internal/core/*.go internal/cli/delaygc/*.go api/arm/*.go)) \
	$(shell find devcluster/internal internal/platform/process internal/platform/atomicfile -type f -not -name '*_test.go' 2>/dev/null)
$(BIN)/devcluster: $(DEVCLUSTER_SOURCES)
	@mkdir -p $(BIN)
	devcluster/build.sh $@

# The tests run kubectl thousands of times. On its own, it starts in a third of the time of `devcluster kubectl`.
$(BIN)/kubectl: devcluster/go.mod devcluster/go.sum devcluster/build.sh
	devcluster/build.sh $@ k8s.io/kubernetes/cmd/kubectl

# This variant has no Kubernetes compiled in, and runs the programs that `make demo-programs` puts beside it.
$(BIN)/prebuilt/devcluster: $(DEVCLUSTER_SOURCES)
	cd devcluster && $(BUILD) -tags=$(TAGS),prebuilt -ldflags "-s -w" -o $@ .
	@touch $@

##@ Programs that the tests need (the targets for tests get them by themselves)

.PHONY: realnode
realnode: $(BIN)/devcluster ## Build kubelet, kube-proxy and containerd for NODE=real into bin/realnode/
	devcluster/realnode/build.sh $(BIN)/realnode

.PHONY: buildkit
buildkit: $(BIN)/buildkit/buildkitd ## Build buildkitd and buildctl into bin/buildkit/, and install runc if it is missing
	@command -v runc >/dev/null || tools/install.sh runc

$(BIN)/buildkit/buildkitd: tools/buildkit/go.mod tools/buildkit/go.sum
	cd tools/buildkit && $(BUILD) -ldflags "-s -w" -o $(@D)/ tool
	@touch $@

.PHONY: tools
tools: $(if $(filter 1,$(CONTAINERS)),buildkit)
tools: $(TOOLS) postgresql older-kubernetes helm3 argocd neovim yaml-language-server opentofu promtool ## Build or install the test tools, such as helm, registry and PostgreSQL

.PHONY: older-kubernetes
older-kubernetes: ## Install Kubernetes OLDER_KUBERNETES from conda-forge into bin/, if micromamba is available
	@tools/conda-package.sh $(BIN)/older-kubernetes kubernetes-server $(OLDER_KUBERNETES)

.PHONY: helm3
helm3: ## Install Helm 3 from conda-forge into bin/, if micromamba is available
	@tools/conda-package.sh $(BIN)/helm3 kubernetes-helm $(HELM3)

.PHONY: argocd
argocd: ## Install Argo CD from conda-forge into bin/, if micromamba is available
	@tools/conda-package.sh $(BIN)/argocd $(ARGOCD_PACKAGES)

.PHONY: yaml-language-server
yaml-language-server: ## Install the YAML language server from npm into bin/, if micromamba is available
	@tools/npm-package.sh $(BIN)/yaml-language-server yaml-language-server 2.0.0 $(NODEJS)

.PHONY: neovim
neovim: ## Install Neovim from conda-forge into bin/, if micromamba is available
	@tools/conda-package.sh $(BIN)/neovim nvim $(NEOVIM)

.PHONY: promtool
promtool: ## Unpack Debian's promtool into bin/, for the tests of the alerts
	@tools/promtool.sh $(BIN)

.PHONY: flux
flux: $(BIN)/flux/kustomize-controller ## Build Flux's source-, kustomize- and helm-controller into bin/flux/ (minutes)

# The definition of each controller's kind comes from its module.
$(BIN)/flux/kustomize-controller: tools/flux/go.mod tools/flux/go.sum
	cd tools/flux && $(BUILD) -ldflags "-s -w" -o $(@D)/ tool && \
	for name in source-controller kustomize-controller helm-controller; do \
	  cat "$$(go list -m -f '{{.Dir}}' github.com/fluxcd/$$name)"/config/crd/bases/*.yaml >$(@D)/$$name.crd.yaml || exit 1; done
	@touch $@

.PHONY: cloudnative-pg
cloudnative-pg: $(BIN)/cloudnative-pg/manager ## Build the CloudNativePG operator and its Barman Cloud plugin, and install Barman (minutes)
	@tools/barman.sh $(BIN)/barman

$(BIN)/cloudnative-pg/manager: tools/cloudnative-pg/go.mod tools/cloudnative-pg/go.sum
	cd tools/cloudnative-pg && $(BUILD) -ldflags "-s -w" -o $@ github.com/cloudnative-pg/cloudnative-pg/cmd/manager && \
	$(BUILD) -ldflags "-s -w" -o $(@D)/plugin github.com/cloudnative-pg/plugin-barman-cloud/cmd/manager && \
	cat "$$(go list -m -f '{{.Dir}}/manifest.yaml' github.com/cloudnative-pg/plugin-barman-cloud)" >$(@D)/plugin.yaml && \
	cat "$$(go list -m -f '{{.Dir}}/releases/cnpg-{{slice .Version 1}}.yaml' github.com/cloudnative-pg/cloudnative-pg)" >$(@D)/operator.yaml
	@touch $@

# The two programs look for the same provider under different host names.
.PHONY: opentofu
opentofu: ## Install OpenTofu, Terraform and providers from conda-forge into bin/, if micromamba is available
	@tools/conda-package.sh $(BIN)/opentofu $(OPENTOFU_PACKAGES)
	@cd $(BIN)/opentofu/plugins 2>/dev/null || exit 0; [ -d registry.opentofu.org ] || cp -al registry.terraform.io registry.opentofu.org

# Only the comparison with public modules needs these; see docs/development/comparisons.md.
.PHONY: aws
aws: opentofu ## Install the AWS provider and moto from conda-forge into bin/ (2 GB), if micromamba is available
	@tools/conda-package.sh $(BIN)/aws terraform-provider-aws 6.46.0 moto 5.1.22
	@cd $(BIN)/aws/plugins 2>/dev/null || exit 0; [ -d registry.opentofu.org ] || cp -al registry.terraform.io registry.opentofu.org
	@[ ! -d $(BIN)/aws ] || cp -alf $(BIN)/opentofu/plugins/registry.opentofu.org $(BIN)/aws/plugins/

# Only the tests of the real provider against the loopback ARM need this. Its mirror has the other providers too.
.PHONY: azurerm
azurerm: opentofu ## Install the provider azurerm from conda-forge into bin/ (400 MB), if micromamba is available
	@tools/conda-package.sh $(BIN)/azurerm terraform-provider-azurerm 4.74.0
	@cd $(BIN)/azurerm/plugins 2>/dev/null || exit 0; rm -rf registry.opentofu.org; cp -al registry.terraform.io registry.opentofu.org
	@[ ! -d $(BIN)/azurerm ] || cp -al $(BIN)/opentofu/plugins/registry.opentofu.org $(BIN)/azurerm/plugins/

# internal/testenv/podtest runs the pods of the bundled recipes with these. No test in CI needs mongosh.
.PHONY: databases database-servers
databases: database-servers ## Install the servers of the bundled recipes and mongosh into bin/ (2 GB), if micromamba is available
	@tools/npm-package.sh $(BIN)/databases/mongosh mongosh 2.12.0 $(NODEJS)
	@[ ! -d $(BIN)/databases/mongosh ] || ln -sf databases/mongosh/bin/mongosh $(BIN)/mongosh
database-servers:
	@tools/conda-package.sh $(BIN)/databases/postgresql-17 postgresql 17.10
	@tools/conda-package.sh $(BIN)/databases/postgresql-18 postgresql 18.4
	@tools/conda-package.sh $(BIN)/databases/mysql-8.4 mysql-server 8.4.2 mysql-client 8.4.2
	@tools/conda-package.sh $(BIN)/databases/mongodb-7.0 mongodb 7.0.34
	@tools/conda-package.sh $(BIN)/databases/mongo-tools mongo-tools 100.13.0
	@tools/conda-package.sh $(BIN)/databases/redis-7.4 redis-server 7.4.7
	@tools/conda-package.sh $(BIN)/databases/valkey-9.1 valkey-server 9.1.0
	@tools/conda-package.sh $(BIN)/databases/rabbitmq-4.2 rabbitmq-server 4.2.5
	@tools/conda-package.sh $(BIN)/databases/rclone rclone 1.73.3
	@[ "$$(id -u)" != 0 ] || tools/install.sh iproute2 locales gawk mawk
	@[ "$$(id -u)" != 0 ] || command -v busybox >/dev/null || tools/install.sh busybox

.PHONY: real-bicep
real-bicep: ## Install Microsoft's Bicep compiler from conda-forge into bin/ (700 MB), if micromamba is available
	@tools/conda-package.sh $(BIN)/real-bicep $(BICEP_PACKAGES)
	@tools/bicep-host/build.sh $(BIN)/real-bicep

.PHONY: postgresql
postgresql: ## Install Debian's PostgreSQL if it is missing (needs root or sudo); tests start their own servers
	@tools/install.sh postgresql

# These shortcuts build one tool, such as `make helm`.
.PHONY: helm registry staticcheck mkimage versitygw
helm registry staticcheck mkimage versitygw: %: $(BIN)/%

$(BIN)/helm: tools/helm/go.mod tools/helm/go.sum
	$(call build-tool,helm,helm.sh/helm/v4/cmd/helm)
$(BIN)/registry: tools/registry/go.mod tools/registry/go.sum
	$(call build-tool,registry,github.com/distribution/distribution/v3/cmd/registry)
$(BIN)/staticcheck: tools/staticcheck/go.mod tools/staticcheck/go.sum
	$(call build-tool,staticcheck,honnef.co/go/tools/cmd/staticcheck)
$(BIN)/versitygw: tools/versitygw/go.mod tools/versitygw/go.sum
	$(call build-tool,versitygw,github.com/versity/versitygw/cmd/versitygw)

$(BIN)/mkimage: tools/mkimage/go.mod tools/mkimage/go.sum tools/mkimage/main.go
	$(call build-tool,mkimage,.)

# build-tool NAME PACKAGE builds a tool. It touches the result because a cached build keeps the old timestamp.
define build-tool
	@mkdir -p $(BIN)
	cd tools/$(1) && $(BUILD) -ldflags "-s -w" -o $@ $(2)
	@touch $@
endef

##@ Images, chart and release

# Each image contains one static binary, FROM scratch, and is built without a container engine; that of radial-server also has
# radial-helm. Images are written to dist/images as OCI layouts, and also pushed if REGISTRY is set.
IMAGES    := $(filter-out %-scripted,$(PROGRAMS))
PLATFORMS ?= linux-$(shell go env GOARCH)
REGISTRY  ?=

INSTALL_COMMAND = helm install radial charts/radial --namespace radial-system --create-namespace --wait \
	--set-string image.registry=$(REGISTRY),image.tag=$(VERSION)

# WORKER=0 leaves out the worker image. That is the default on a machine that lacks the programs to build it.
WORKER ?= $(shell type apt-get dpkg-deb micromamba >/dev/null 2>&1 && echo 1)

.PHONY: push
push: ## Build all images, push them to REGISTRY, and print the helm command that installs them (PLATFORMS WORKER)
	$(if $(REGISTRY),,$(error name a registry that your cluster can read, as in make push REGISTRY=registry.example.com/radial))
	@echo "Repositories in $(REGISTRY):" $(filter-out radial-helm,$(notdir $(IMAGES))) $(if $(filter 1,$(WORKER)),radial-worker)
	@$(MAKE) --no-print-directory $(if $(filter 1,$(WORKER)),worker-image,images) INSTALL_COMMAND=
	@[ "$(WORKER)" = 1 ] || echo "Left out radial-worker, which only Terraform and image builds use. It needs Debian and micromamba."
	@echo "The images run on $(PLATFORMS). For other nodes, push again with PLATFORMS='linux-amd64 linux-arm64'."
	@printf 'Install Radial with:\n\n  %s\n' '$(INSTALL_COMMAND)'

.PHONY: images
images: $(BIN)/mkimage ## Build container images into dist/images, and push them to REGISTRY if it is set (PLATFORMS)
	@rm -rf dist/programs # An image gets every platform that is in this folder.
	@for p in $(PLATFORMS); do mkdir -p dist/programs/$$p && \
	  (set -x && GOOS=$${p%-*} GOARCH=$${p#*-} $(BUILD) -ldflags "-s -w $(STAMP)" -o dist/programs/$$p/ $(IMAGES)) || exit 1; done
	@for i in $(filter-out radial-helm,$(notdir $(IMAGES))); do $(BIN)/mkimage -program $$i -from dist/programs -version $(VERSION) \
	  -layout dist/images/$$i $(if $(REGISTRY),-push $(REGISTRY)/$$i:$(VERSION)) || exit 1; done
	@echo "$(if $(REGISTRY),$(INSTALL_COMMAND),Nothing was pushed: run make push REGISTRY=HOST/REPOSITORY to use them with the chart.)"

.PHONY: worker-image
worker-image: images ## Also build the image with OpenTofu, buildctl, git and a shell (needs Debian and micromamba)
	for p in dist/programs/linux-*; do tools/worker-root.sh $$p/worker.tar $${p##*-} $(OPENTOFU) || exit 1; done
	$(BIN)/mkimage -program radial-server -root worker.tar -from dist/programs -version $(VERSION) -layout dist/images/radial-worker \
	  $(if $(REGISTRY),-push $(REGISTRY)/radial-worker:$(VERSION))

.PHONY: chart-files
chart-files: ## Copy the manifests from installation/ into the chart (a test checks that they match)
	cp installation/controller.yaml installation/crd.yaml installation/crd-store.yaml installation/crd-templates.yaml installation/holding.yaml \
	  installation/server.yaml installation/server-policy.yaml installation/server-tokens.yaml installation/volumes.yaml charts/radial/files/
	cp -r installation/member installation/webhook charts/radial/files/
	cd installation/ankka && cp --parents crd/*.yaml base/namespace.yaml base/*-grant.yaml base/*-policy.yaml \
	  components/cloud-provider/*.yaml $(CURDIR)/charts/radial/files/ankka/
	rm -f charts/radial/files/ankka/*/kustomization.yaml charts/radial/files/ankka/components/cloud-provider/kustomization.yaml \
	  charts/radial/files/ankka/components/cloud-provider/configmap.yaml

.PHONY: chart
chart: $(BIN)/helm ## Package the chart into dist/
	$(BIN)/helm package charts/radial --destination dist

##@ Single checks

.PHONY: check
check: check-format check-vet check-lint check-modules check-generated check-scripts check-size check-released
check: check-architecture check-workflows check-dashboard ## Run all static checks, as CI does first

BASE ?= main

.PHONY: check-changed
check-changed: $(BIN)/staticcheck ## Check what has changed since BASE (main), and run the quick tests of those packages
	@$(TEST_ENV) tools/check-changed.sh '$(BASE)' $(SLOW_TAGS) $(BIN)/staticcheck

# The names go through a pipe, because together they are too long for one command.
list-go-files = git ls-files -co --exclude-standard -- '*.go' | while read -r f; do [ ! -f "$$f" ] || echo "$$f"; done

.PHONY: check-format
check-format: ## Check formatting with gofmt
	@bad=$$($(list-go-files) | xargs gofmt -l); [ -z "$$bad" ] || { echo "not formatted (run gofmt -w):"; echo "$$bad"; exit 1; }

.PHONY: check-vet
check-vet: ## Run go vet on the main module and devcluster
	go vet -tags=$(SLOW_TAGS) ./...
	cd devcluster && go vet -tags=$(SLOW_TAGS) ./...

# The tag prebuilt leaves out the files that import the upstream components, so that staticcheck need not analyze all of
# Kubernetes. Only go vet checks those.
.PHONY: check-lint
check-lint: $(BIN)/staticcheck ## Run staticcheck on the main module and devcluster (exceptions: staticcheck.conf)
	$(BIN)/staticcheck -tags=$(SLOW_TAGS) ./...
	cd devcluster && $(BIN)/staticcheck -tags=$(SLOW_TAGS),prebuilt ./...

.PHONY: check-architecture
check-architecture: ## Check the layers, the style of new lines, the links of the docs, and that the server has no bare go statement
	go test -vet=off -count=1 ./test/architecture

.PHONY: check-modules
check-modules: ## Check that go.mod and go.sum are tidy, and verify module checksums
	@for m in . $(OTHER_MODULES); do echo "tidy $$m"; go -C $$m mod tidy -diff || exit 1; done
	go mod verify

.PHONY: check-released
check-released: programs testrun ## Check that the public surface of the last release still exists
	$(TESTRUN) -tags=$(SLOW_TAGS) ./test/surface ./cmd/radial-server -- $(GO_TEST_FLAGS) -run='^TestReleased.*StillExist$$'

.PHONY: check-generated
check-generated: ## Check that generated files are up to date
	@tools/check-generated.sh

.PHONY: check-dashboard
check-dashboard: web/node_modules/.package-lock.json ## Check the dashboard's types, lint and format, and that its built files are current
	cd web && npm run --silent check
	tools/check-dashboard.sh

.PHONY: check-scripts
check-scripts: ## Check new shell scripts with ShellCheck, and the syntax of the others and of the targets that CI does not run
	@tools/conda-package.sh $(BIN)/shellcheck shellcheck 0.11.0
	@tools/check-scripts.sh $(BIN)/shellcheck/bin/shellcheck
	@$(MAKE) --dry-run --old-file=slow-programs long-main test-long-changed long-changed cache-keys long-devcluster long-dashboard long-real-node race fault soak fuzz conformance compat bench test-flux test-realnode rehearse-release release publish cover vulncheck >/dev/null

.PHONY: check-workflows
check-workflows: ## Check the GitHub workflows with actionlint from conda-forge, if micromamba is available
	@tools/conda-package.sh $(BIN)/actionlint actionlint 1.7.12
	@if [ -d $(BIN)/actionlint ]; then $(BIN)/actionlint/bin/actionlint .github/workflows/*.yml; \
	else echo "NOT CHECKED: the workflows, which need actionlint."; fi

# This is not part of `make check`, because its verdict changes while the code does not.
.PHONY: vulncheck
vulncheck: ## Look for known vulnerabilities that the programs can reach (downloads Go's database of them)
	go run golang.org/x/vuln/cmd/govulncheck@v1.11.0 $(PROGRAMS)

.PHONY: check-size
check-size: ## Check that no Go file exceeds 800 lines of code (warns above 700)
	@tools/check-size.sh 700 800

include test/tests.mk
include tools/release/release.mk

##@ Build

# The kubelet of the real node must not be newer than the API server, so that demo runs the compiled programs in bin/.
REAL_DEMO  := $(filter real,$(NODE))
IMAGE_DEMO := $(filter-out 0,$(BUILD_IMAGE))

.PHONY: demo
demo: $(if $(IMAGE_DEMO),image-demo-check) $(if $(REAL_DEMO),real-demo-notice) demo-programs $(if $(REAL_DEMO),realnode)
demo: ## Run the demo on a local cluster; KEEP=1 leaves it running, BUILD_IMAGE=1 builds an image, NODE=real runs real pods
	@RADIAL_BIN=$(BIN)$(if $(REAL_DEMO),,/demo) KEEP=$(KEEP) NODE=$(NODE) BUILD_IMAGE=$(IMAGE_DEMO) $(BIN)/run-demo

# With more memory, the compiler spends less of its time on garbage collection.
.PHONY: demo-programs
demo-programs: ## Put Radial, Kubernetes, kubectl and Helm into bin/demo, ready-made where possible (COMPILE=1, MIRROR)
	@[ -e $(BIN)/radial ] || echo "Preparing the programs in bin/demo. Compiling Radial takes about five minutes on two cores, once."
	@GOGC=400 GOMEMLIMIT=2GiB go run ./tools/demobin -bin=$(BIN) -mirror='$(MIRROR)' $(if $(IMAGE_DEMO),-buildkit) \
	  $(if $(REAL_DEMO)$(filter-out 0,$(COMPILE)),-compile) $(CORE_PROGRAMS)

.PHONY: run-demo
run-demo:
	$(BUILD) -ldflags "-s -w" -o $(BIN)/run-demo ./test/demo

# The demo installs no package, and finds out what is missing before it compiles BuildKit.
.PHONY: image-demo-check
image-demo-check:
	@reason=$$(CONTAINERS= tools/can-run-containers.sh) || { echo "The demo cannot build an image: $$reason." >&2; exit 1; }
	@command -v runc >/dev/null || { echo "The demo cannot build an image without runc. Install it: apt-get install runc" >&2; exit 1; }

.PHONY: real-demo-notice
real-demo-notice:
	@echo "NODE=real compiles Kubernetes and needs root: it installs missing packages and changes the network while it runs."

.PHONY: clean
clean: ## Remove build output
	rm -rf bin dist
