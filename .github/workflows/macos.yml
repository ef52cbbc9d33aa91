# Runs the provider host's tests and the demo on macOS.
name: macos
on:
  pull_request:
  push:
    branches: [main]

permissions:
  contents: read

jobs:
  test:
    runs-on: macos-15
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version-file: go.mod
      - uses: opentofu/setup-opentofu@v1
        with:
          tofu_wrapper: false
      - run: go test ./internal/tofu/providerhost ./internal/tofu/refresh
      - run: make demo
