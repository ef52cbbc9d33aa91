# Needs Go, git, make and bash; the other tools are built or
# downloaded on first use and kept outside the checkout (tools/build). Only e2e and bench also need
# micromamba (tools/install), and apt unless PgBouncer, promtool and Chromium are in PATH. They and lint need Node.js;
# race needs a C compiler.

SHELL := /bin/bash
.SHELLFLAGS := -eu -o pipefail -c
.DEFAULT_GOAL := help
.NOTPARALLEL:
.PHONY: help quick build image e2e-k8s cross snapshot e2e-install demo-all tools demo demo-ui screenshot demo-pr test scenarios retries race e2e e2e-options e2e-pipelines e2e-layouts e2e-clouds e2e-estate e2e-platform e2e-rules e2e-secrets e2e-vault e2e-fargate docs chaos simulate simulate-check mutate conformance check lint fmt vet staticcheck lint-js bench microbench fuzz clean go-version

# One set of flags for build, vet and test: with different flags Go compiles every dependency again,
# and OPA and CUE take minutes. The caller's own settings must not change what is built.
export GOFLAGS := -trimpath
export CGO_ENABLED := 0
export GOWORK := off
export GOTOOLCHAIN := local
# The repositories of tests and demos are not those of the CI job that runs them.
unexport CI GITLAB_CI $(filter GITHUB_% ACTIONS_% RUNNER_%,$(.VARIABLES))

VERSION := $(shell git describe --tags --always --dirty 2>/dev/null || echo devel)
FUZZTIME ?= 10s
ROUNDS ?= 200
REMOTE_RUNS ?= 1000
DISK_ROUNDS ?= 20
RESTORES ?= 20
HISTORIES ?= 400
SIMULATED ?= 20000
MUTANTS ?= 150
SEED ?= $(shell date +%s)
RUNS ?= 3
ONLY ?=
ARGS ?=
PACKAGES := ./...

# The demos and tests run OpenTofu with providers from a mirror on disk. Tests also compare with
# conftest and opa, and run under gotest, which fails on a skipped test.
RUN_TOOLS := tofu terraform-provider-local terraform-provider-random terraform-provider-forge
TEST_TOOLS := conftest opa gotest postgres go-tfe terraform cue terraform-provider-time

# make test downloads older versions of the tools that take minutes to compile (tools/prebuilt).
PREBUILT := tofu-1.11 conftest-0.68 opa-1.17 cue-0.16
LARGE_TOOLS := $(foreach program,$(PREBUILT),$(firstword $(subst -, ,$(program))))
OTHER_TOOLS := $(filter-out $(LARGE_TOOLS),$(RUN_TOOLS) $(TEST_TOOLS))

# Packages that share memory between goroutines.
RACE_PACKAGES := $(wildcard $(addprefix ./internal/,checkout rollout tofu preview support/redact report/board server/artifact))

# $(call describe,HEADING,TARGETS) prints the comments that follow ## on those targets' lines.
describe = printf '\n%s\n' '$1'; for target in $2; do \
	printf '  make %-15s %s\n' $$target "$$(sed -n "s/^$$target:.*\#\# //p" Makefile)"; done
FIRST_TARGETS := demo build quick test
DEMO_TARGETS := demo-all demo-ui demo-pr
CI_TARGETS := lint test scenarios e2e
BUILD_TARGETS := tools docs screenshot cross image snapshot clean
ALL_TARGETS = $(shell awk -F: '/^[a-z0-9-]+:.*\043\043 / { print $$1 }' Makefile)

help:
	@$(call describe,Start here,$(FIRST_TARGETS))
	@$(call describe,More demos,$(DEMO_TARGETS))
	@$(call describe,What CI runs,$(CI_TARGETS))
	@$(call describe,Slower checks and benchmarks,$(filter-out $(FIRST_TARGETS) $(DEMO_TARGETS) $(CI_TARGETS) $(BUILD_TARGETS),$(ALL_TARGETS)))
	@$(call describe,Other builds,$(BUILD_TARGETS))

build: go-version ## build .bin/assize
	@mkdir -p .bin
	go build -ldflags "-s -w -X main.version=$(VERSION)" -o .bin/assize ./cmd/assize

# Without optimisation, a cold build is much faster.
cross: go-version ## compile for Windows and macOS
	GOGC=400 GOOS=windows GOARCH=amd64 go build -gcflags "all=-N -l -dwarf=false" -ldflags "-s -w" -o /dev/null ./cmd/assize
	GOGC=400 GOOS=darwin GOARCH=arm64 go build -gcflags "all=-N -l -dwarf=false" -ldflags "-s -w" -o /dev/null ./cmd/assize

snapshot: go-version ## build every archive and package into dist/ without publishing; needs micromamba
	@tools/install goreleaser
	.bin/e2e/goreleaser release --snapshot --clean --parallelism 1 --timeout 90m

e2e-install: go-version ## test the deb, the archive and go install; needs micromamba, and Debian with PostgreSQL and systemd
	@tools/install goreleaser
	@tools/build tofu
	e2e/install/run.sh

image: build ## build the container image .bin/assize-image.tar on Debian, without Docker; WITH=PROGRAM... adds programs
	tools/image $(addprefix --with ,$(WITH)) .bin/assize .bin/assize-image.tar

demo: build ## plan, deny, fix and apply an example stack
	@demo/run.sh

demo-all: build ## also tour rollouts, CUE specifications and remote runs; builds OpenTofu and providers once
	@tools/build $(RUN_TOOLS) postgres
	@tools/mirror
	@demo/run.sh
	@demo/estate.sh
	@demo/spec.sh
	@demo/remote.sh

demo-ui: build ## start a server with real runs and print a link to its web UI
	@tools/build $(RUN_TOOLS) postgres
	@tools/mirror
	@demo/ui.sh

screenshot: build ## regenerate docs/images; needs micromamba and Node.js
	@tools/install providers moto chromium node_modules gitea terragrunt-1.0
	@tools/build $(RUN_TOOLS) postgres
	@tools/mirror
	demo/ui.sh node e2e/browser/screenshot.mjs docs/images/run.png
	node e2e/browser/terminal.mjs docs/images/plan.png demo/aws.sh
	go test -tags integration,e2e -count=1 -vet=off ./e2e -run '^TestPullRequestGuide$$' -screenshot '$(CURDIR)/docs/images/pull-request.png'

demo-pr: build ## take a pull request through a local Gitea, and leave it running to try; needs micromamba
	@tools/install gitea
	@tools/build $(RUN_TOOLS) postgres
	@tools/mirror
	@go test -tags integration,e2e -c -o .bin/demo-pr ./e2e
	@cd e2e && ../.bin/demo-pr -test.run '^TestPullRequestOnGitea$$' -demo

tools: go-version ## build the pinned tools that demo, test and check run
	@tools/build $(RUN_TOOLS) $(TEST_TOOLS) staticcheck
	@tools/mirror

# Certificates for provider connections are half the cost of a small plan. Most of make e2e keeps them.
FAST_TOOLS := GOGC=400 TF_DISABLE_PLUGIN_TLS=1
SEEDS := SEED=$${SEED:-1} RAPID_SEED=$${RAPID_SEED:-1} RAPID_CHECKS=$${RAPID_CHECKS:-30}
# Without PWD and with tools/set, checkouts share the results that go test caches.
INTEGRATION = env -u PWD TOOL_SET=$$(tools/set $(TOOLS)) $(SEEDS) $(FAST_TOOLS) .bin/gotest -tags integration -vet=off -timeout 60m

# make test leaves these packages to make scenarios, the slowest first.
SLOW_PACKAGES := $(addprefix ./internal/,server/pullrequest checkout/modeltest runner worker/job policy/translate convert/migrate \
	server/tfc server/web server/control) ./tools/bench $(addprefix ./internal/,server/postgres server/httpapi server/dispatch \
	server/daemon server/artifact cli/canary policy/pool worker/executor)
# These need newer tools than PREBUILT: a recorded plan opens only in the OpenTofu that wrote it, tofu login
# has a race before 1.12.2, and conftest 0.68 matches namespaces and globs differently.
NEWER_PACKAGES := $(addprefix ./internal/,compat server/signin policy policy/regoengine)
# compat is slow too, and would end the run alone if it came last.
SCENARIO_PACKAGES := $(NEWER_PACKAGES) $(SLOW_PACKAGES)
# These are in cmd/assize.
SCENARIO_TESTS := ^Test(ScenarioScript|Clients|ClientRuns|(Server|Run|Disk|Checkout|Move|Restore)?Chaos)$$

# Packages start in the order given, and cmd/assize would otherwise end the run alone.
test: TOOLS := $(OTHER_TOOLS) $(addprefix prebuilt/,$(LARGE_TOOLS))
test: go-version ## install the test tools, and run most packages' tests and a script for each command; a skipped test fails
	@tools/prebuilt $(PREBUILT)
	@tools/build $(OTHER_TOOLS)
	@tools/mirror
	$(INTEGRATION) -p 3 -parallel 3 -skip '$(SCENARIO_TESTS)' ./cmd/assize $$(go list -tags integration ./... | grep -Fxv "$$(go list -tags integration $(SCENARIO_PACKAGES))")

scenarios: TOOLS := $(OTHER_TOOLS) $(LARGE_TOOLS)
scenarios: go-version ## run the tests that make test leaves out: the server, the data of releases, the other scripts, a few rounds of chaos and 2,000 simulated histories
	@tools/build $(TOOLS)
	@tools/mirror
	$(INTEGRATION) -p 3 -parallel 4 $(SCENARIO_PACKAGES)
	$(INTEGRATION) -parallel 4 -run '$(SCENARIO_TESTS)' ./cmd/assize
	$(INTEGRATION) -run '^TestSimulation$$' ./internal/server/pullrequest/simtest -first 1001 -histories 2000

# These count attempts or round trips, or coordinate or log from inside a transaction.
COUNTING_TESTS := ^Test(LostCommitResponse|ConnectionLostDuringCommit|HiddenConflictIsRetried|Retried|StackUpdatesOverlap|ChainOfManyWriters|CostOfWrite|SameOnPostgres)$$

retries: TOOLS := $(OTHER_TOOLS) $(LARGE_TOOLS)
retries: go-version ## run the server's tests with every transaction rolled back and repeated once
	@tools/build $(TOOLS)
	@tools/mirror
	$(INTEGRATION) -p 2 -parallel 4 -ldflags "-X $$(go list ./internal/server/postgres).forcedRetries=on" -skip '$(COUNTING_TESTS)' ./internal/server/...

race: go-version ## run the tests of the concurrent packages with the race detector; needs a C compiler
	@tools/build $(RUN_TOOLS) $(TEST_TOOLS)
	@tools/mirror
	CGO_ENABLED=1 GOGC=400 GORACE=atexit_sleep_ms=0 .bin/gotest -tags integration -race -vet=off -timeout 20m $(RACE_PACKAGES)
	CGO_ENABLED=1 GOGC=400 GORACE=atexit_sleep_ms=0 .bin/gotest -tags integration -race -vet=off -run 'Parallel|Instances|Interrupted|Forced' ./internal/runner

# These test features that a user has to turn on, and that also have faster tests.
OPTION_TESTS := DaytonaExecutor|ScannersOnGitea|DifferentialMinimalRefresh

e2e: build ## test with the real AWS provider on moto, OpenTofu 1.9 and 1.12, Terraform 1.15, nginx, PgBouncer, Gitea and Chromium; needs micromamba and Node.js
	@tools/install providers moto nginx pgbouncer tofu-1.9 terraform-1.15 terragrunt-1.0 act actionlint shellcheck docker-compose gitea glab github-openapi chromium node_modules promtool helm
	@tools/build $(RUN_TOOLS) gotest postgres terraform-provider-time
	@tools/mirror
	@[ "$$(git rev-parse --is-shallow-repository)" = false ] || git fetch --quiet --unshallow # the previous release is built
	SEED=$(SEED) GOGC=400 .bin/gotest -tags integration,e2e -count=1 -vet=off -parallel 6 -timeout 45m \
		-skip '^Test(PipelineOn|Planted|Layouts|Vault|$(OPTION_TESTS))' ./e2e
	GOGC=400 .bin/gotest -tags integration,e2e -count=1 -vet=off -p 3 -run 'TestUnit|Pooler|PgBouncer|AgainstTerragrunt|PublishedClients' \
		$(addprefix ./internal/,compat worker/job server/postgres repo/terragrunt worker/executor/daytona)
	.bin/e2e/actionlint -shellcheck .bin/e2e/shellcheck .github/workflows/*.yml
	demo/run.sh >/dev/null
	demo/ui.sh node e2e/browser/journey.mjs

e2e-options: build ## test the Daytona executor, minimal refresh, and checks by the real tflint and checkov; needs micromamba
	@tools/install providers moto terraform-1.15 gitea tflint checkov
	@tools/build $(RUN_TOOLS) gotest postgres terraform-provider-time
	@tools/mirror
	SEED=$(SEED) GOGC=400 .bin/gotest -tags integration,e2e -count=1 -vet=off -timeout 30m -run '^Test($(OPTION_TESTS))$$' ./e2e

e2e-pipelines: build ## run the pipelines of assize init --ci under act and gitlab-ci-local; needs micromamba and Node.js
	@tools/install moto act actionlint shellcheck gitlab-ci-local node-26 terragrunt-1.0 providers external-provider tofu-1.11
	@tools/build tofu gotest
	.bin/gotest -tags integration,e2e -count=1 -vet=off -timeout 30m -run '^TestPipelineOn' ./e2e
	go test -tags e2e -count=1 -vet=off -v -timeout 40m -run '^TestPipelineOnEstate$$' ./e2e/estate

e2e-layouts: build ## promote releases in three layouts of environments, on a laptop, in both pipelines and on Gitea; needs micromamba and Node.js
	@tools/install moto act gitlab-ci-local node-26 terragrunt-1.0 providers gitea
	@tools/build tofu gotest postgres
	.bin/gotest -tags integration,e2e -count=1 -vet=off -parallel 2 -timeout 30m -run '^TestLayouts' ./e2e

e2e-clouds: build ## test the azurerm, gcs, kubernetes, pg and consul backends and the starter pack, with only loopback; needs root, ip, openssl, micromamba and Node.js
	@tools/install cloud-providers azurite kubernetes consul terraform-1.15 terragrunt-1.0
	@tools/build tofu postgres
	go test -tags integration,e2e -count=1 -vet=off -timeout 30m -exec "$$PWD/tools/loopback-only" ./e2e/clouds $(ARGS)

e2e-estate: build ## take testdata/estate through a month of changes on moto; ARGS=-tasks=NAME,... selects some, and ARGS=-record records its plans; needs micromamba
	@tools/install providers external-provider moto tofu-1.11 gitea
	go test -tags e2e -count=1 -vet=off -v -timeout 90m -skip '^TestPipelineOn|^TestPlatform|^TestRoutine' ./e2e/estate $(ARGS)

e2e-platform: build ## change the estate's Helm releases and PostgreSQL roles on real servers, with only loopback; ARGS=-record records their plans; needs root, ip and micromamba
	@tools/install platform-providers kubernetes tofu-1.11
	@tools/build postgres
	go test -tags e2e -count=1 -vet=off -v -timeout 30m -run '^TestPlatform' -exec "$$PWD/tools/loopback-only" ./e2e/estate $(ARGS)

e2e-rules: build ## let the guide's approval rules merge bots' updates on a protected Gitea, with only loopback; ARGS=-renovate=PROGRAM adds the real Renovate; needs root, ip and micromamba
	@tools/install providers tofu-1.11 terragrunt-1.0 gitea
	go test -tags e2e -count=1 -vet=off -v -timeout 60m -run '^TestRoutine' -exec "$$PWD/tools/loopback-only" ./e2e/estate $(ARGS)

e2e-secrets: build ## plant secrets of every source and format, and search every output of a laptop, CI and a server for them; needs micromamba
	@tools/install providers moto terragrunt-1.0
	@tools/build $(RUN_TOOLS) postgres
	@tools/mirror
	go test -tags integration,e2e -count=1 -vet=off -v -parallel 3 -timeout 45m -run '^TestPlanted' ./e2e $(ARGS)

e2e-vault: build ## follow the guide to Vault with the real Vault and its provider, with only loopback; needs root, ip and micromamba
	@tools/install vault vault-provider
	@tools/build $(RUN_TOOLS) postgres
	@tools/mirror
	go test -tags integration,e2e -count=1 -vet=off -timeout 20m -run '^TestVault$$' -exec "$$PWD/tools/loopback-only" ./e2e $(ARGS)

e2e-fargate: build ## apply deploy/terraform on moto and start a server from its task definition (about 4 minutes); needs micromamba
	@tools/install providers moto nginx
	@tools/build tofu postgres
	go test -tags integration,e2e -count=1 -timeout 20m ./e2e -run '^TestFargateModule$$' -apply-module

docs: ## check the manual's links and build its site in .bin/site; needs Node.js
	go test -run '^Test(Links|ManualIndex)$$' ./internal/tidy
	rm -rf .bin/site
	tools/docs/build .bin/site

e2e-k8s: build ## test the chart and the executor on a one-node Kubernetes; skipped without root, Debian, micromamba and cgroup v1
	@reason=$$(tools/kubernetes-node --check 2>&1) || { echo "e2e-k8s: SKIPPED: $$reason"; exit 0; }; \
	tools/install kubernetes containerd providers; \
	tools/build tofu postgres; \
	work=$$(mktemp -d); trap 'rm -rf "$$work"' EXIT; \
	tools/image --with .bin/tofu .bin/assize "$$work/image.tar"; \
	go test -tags integration,e2e,k8s -vet=off -ldflags '-s -w' -c -o "$$work/test" ./e2e; \
	cd e2e; ../tools/kubernetes-node "$$work/image.tar" "$$work/test" -test.v -test.timeout 15m -test.run '^TestKubernetes$$'

# The chaos tests run together, because the disk test mostly waits.
chaos: go-version ## kill applies, moves and the server at random, ROUNDS (200) times each, disrupt REMOTE_RUNS (1000) remote runs, fill a disk DISK_ROUNDS (20) times, restore an older database RESTORES (20) times and check HISTORIES (400) of a checkout; SEED repeats a run (about 50 minutes)
	@tools/build $(RUN_TOOLS) $(TEST_TOOLS)
	@tools/mirror
	ROUNDS=$(ROUNDS) REMOTE_RUNS=$(REMOTE_RUNS) DISK_ROUNDS=$(DISK_ROUNDS) RESTORES=$(RESTORES) SEED=$(SEED) $(FAST_TOOLS) \
	.bin/gotest -tags integration -count=1 -vet=off -parallel 5 -timeout 90m -run '^Test(Server|Run|Disk|Checkout|Move|Restore)?Chaos$$' ./cmd/assize
	.bin/gotest -tags integration -run '^TestPruningKeepsResults$$' ./internal/policy/regoengine -all-plans
	SEED=$(SEED) GOGC=400 .bin/gotest -tags integration -count=1 -vet=off -timeout 60m ./internal/checkout/modeltest -histories $(HISTORIES) -pipeline-histories $$(($(HISTORIES) / 10))

SIMULATION := GOGC=2000 go test -v -count=1 -vet=off -timeout 0 ./internal/server/pullrequest/simtest

simulate: go-version ## check SIMULATED (20000) histories of pull requests, with the seeds from SEED on (about 7 minutes)
	$(SIMULATION) -run '^TestSimulation$$' -first $(SEED) -histories $(SIMULATED)

simulate-check: go-version ## require the simulation to find injected faults, and to agree with PostgreSQL (about 15 minutes)
	@tools/build postgres
	$(SIMULATION) -tags integration -run '^Test(InjectedFaults|SameOnPostgres)$$' -inject -histories $(SIMULATED) -first $(SEED) -sample 100

mutate: go-version ## require the fast tests to catch 90% of MUTANTS (150) generated faults in the gate; SEED repeats a sample, ONLY="NAME..." some mutants
	GOGC=400 go run ./tools/mutate -seed $(SEED) -count $(MUTANTS) $(ONLY)

conformance: build ## run the go-tfe tests (docs/reference/conformance.md) and compare every configuration with the bare tools (docs/concepts/differences.md), in about an hour of CPU time; needs micromamba
	@tools/install providers moto tofu-1.9 terraform-1.15 terragrunt-1.0
	@tools/build $(RUN_TOOLS) $(TEST_TOOLS)
	@tools/mirror
	CONFORMANCE=all .bin/gotest -tags integration -count=1 -parallel 6 -run '^TestConformance' ./internal/server/tfc
	CONFORMANCE=all .bin/gotest -tags integration -count=1 -timeout 30m -run '^TestClient(s|Runs)$$' ./cmd/assize
	CONFORMANCE=all .bin/gotest -tags integration,e2e -count=1 -vet=off -parallel 6 -timeout 120m -run '^TestDifferen' ./e2e
	CONFORMANCE=all .bin/gotest -tags integration,e2e -count=1 -vet=off -timeout 20m -run '^TestAWS$$' ./e2e

quick: go-version ## lint your change and run the fast tests that it can affect; BASE=COMMIT compares with that commit
	@tools/quick $(BASE)

check: lint test scenarios

lint: fmt vet staticcheck lint-js ## gofmt, go vet, staticcheck, ESLint and tsc; needs Node.js

fmt: go-version
	@files=$$(gofmt -l $$(git ls-files --cached --others --exclude-standard '*.go')); \
	[ -z "$$files" ] || { printf 'gofmt would change:\n%s\nrun: gofmt -w .\n' "$$files" >&2; exit 1; }

vet: go-version
	GOGC=400 go vet -tags integration,e2e,k8s $(PACKAGES)

staticcheck: go-version
	@tools/build staticcheck
	GOGC=300 .bin/staticcheck -tags integration,e2e,k8s $(PACKAGES)

lint-js:
	@tools/install node_modules
	.bin/e2e/node_modules/.bin/eslint --max-warnings 0 --config tools/web/eslint.config.mjs internal e2e tools
	.bin/e2e/node_modules/.bin/tsc --project tools/web

# $(call benched,SECTION) is not empty if that section will run.
benched = $(findstring $1,$(or $(ONLY),$1))

bench: build ## compare with other tools and rewrite docs/benchmarks.md (about two hours); ONLY=SECTION,..., RUNS (3) and ARGS shorten it; ATLANTIS=PROGRAM adds that server
	@$(if $(call benched,pipeline)$(call benched,chain)$(call benched,unit-runs)$(call benched,refresh)$(call benched,aws-),tools/install providers moto terraform-1.15 terragrunt-1.0)
	@$(if $(call benched,small),tools/install providers platform-providers terraform-1.15)
	@$(if $(call benched,estate),tools/install providers external-provider moto terraform-1.15)
	@$(if $(call benched,monorepos)$(call benched,units),tools/install terragrunt-1.0)
	@$(if $(call benched,bumps),tools/install gitea)
	@$(if $(call benched,web),tools/install chromium node_modules)
	@tools/build conftest opa postgres $(RUN_TOOLS) $(if $(call benched,monorepos),terramate)
	@tools/mirror
	go run ./tools/bench -only '$(ONLY)' -runs $(RUNS) -page docs/benchmarks.md $(ARGS)
	@$(if $(call benched,helm),tools/install platform-providers kubernetes terraform-1.15)
	$(if $(call benched,helm),go run -exec tools/loopback-only ./tools/bench -only helm -helm 1 -runs $(RUNS) -page docs/benchmarks.md $(ARGS))
	@$(if $(call benched,clouds),tools/install cloud-providers azurite terraform-1.15)
	$(if $(call benched,clouds),go run -exec tools/loopback-only ./tools/bench -only clouds -clouds 1 -runs $(RUNS) -page docs/benchmarks.md $(ARGS))
	@$(if $(and $(ATLANTIS),$(call benched,atlantis)),tools/install providers moto terraform-1.15 gitea)
	$(if $(and $(ATLANTIS),$(call benched,atlantis)),go run -exec tools/loopback-only ./tools/bench -only atlantis -atlantis '$(abspath $(ATLANTIS))' -atlantis-stacks 10 -runs $(RUNS) -page docs/benchmarks.md $(ARGS))

microbench: go-version ## run the Go benchmarks
	go test -tags integration -run '^$$' -bench . -benchmem ./...

fuzz: go-version ## fuzz every input boundary for FUZZTIME (10s) each
	@tools/fuzz $(FUZZTIME)

clean: ## remove .bin; cached tools remain
	rm -rf .bin

# The highest "go" line of this module and of the tools decides, because GOTOOLCHAIN=local lets Go
# fetch no other version by itself.
go-version:
	@command -v go >/dev/null || { echo 'make: Go is not installed or not in PATH; see https://go.dev/dl' >&2; exit 1; }
	@want=$$(sed -n 's/^go //p' go.mod tools/*/go.mod tools/pins/*/go.mod | sort -V | tail -1); have=$$(go env GOVERSION); have=$${have#go}; \
	[ "$$(printf '%s\n' "$$want" "$$have" | sort -V | head -1)" = "$$want" ] || \
	{ echo "make: this needs Go $$want or later, and $$(command -v go) is $$have; see https://go.dev/dl" >&2; exit 1; }
