# Runs the targets of .ci/run as parallel jobs. release.yml calls it before it publishes anything.
name: test
on:
  pull_request:
  push:
    branches: [main]
  workflow_call:

permissions:
  contents: read

concurrency:
  group: test-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  make:
    name: ${{ matrix.target }}
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        target: [lint, test, scenarios, e2e]
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # make e2e builds the previous release
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version-file: go.mod
          cache: false # it keeps one cache for all jobs, and never updates it
      - uses: actions/setup-node@v5
        with:
          node-version: 24
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - name: Allow the user namespaces that sandboxes need
        run: sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0

      - name: Restore the pinned tools
        uses: actions/cache@v4
        with:
          path: ~/.cache/assize/tools
          key: tools-${{ matrix.target }}-${{ hashFiles('go.mod', 'tools/**/go.sum', 'tools/build') }}
      - name: Restore Go's modules and build cache
        id: go-cache
        uses: actions/cache/restore@v4
        with:
          path: |
            ~/.cache/go-build
            ~/.cache/staticcheck
            ~/go/pkg/mod
          key: go-${{ matrix.target }}-${{ hashFiles('go.sum') }}-${{ github.sha }}
          restore-keys: go-${{ matrix.target }}-${{ hashFiles('go.sum') }}-

      - name: Run make ${{ matrix.target }}
        env:
          TARGET: ${{ matrix.target }}
        run: |
          go clean -testcache
          .ci/run "$TARGET"

      # A repository has 10 GB of caches, so pull requests use those of main.
      - name: Save Go's modules and build cache
        if: github.ref == 'refs/heads/main' && steps.go-cache.outputs.cache-hit != 'true'
        uses: actions/cache/save@v4
        with:
          path: |
            ~/.cache/go-build
            ~/.cache/staticcheck
            ~/go/pkg/mod
          key: ${{ steps.go-cache.outputs.cache-primary-key }}
