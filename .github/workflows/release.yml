name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  test:
    uses: ./.github/workflows/test.yml

  packages:
    needs: test
    runs-on: ubuntu-latest
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v5
        with: { fetch-depth: 0, persist-credentials: false }
      - uses: actions/setup-go@v6
        with: { go-version: "1.26", check-latest: true, cache: false }
      - uses: goreleaser/goreleaser-action@v6
        with:
          version: v2.11.2 # as in tools/install
          args: release --clean --timeout 90m
        env:
          GITHUB_TOKEN: ${{ github.token }}

  image:
    needs: packages
    runs-on: ubuntu-latest
    permissions:
      contents: read
      packages: write
    env:
      GH_TOKEN: ${{ github.token }}
      REGISTRY: ghcr.io
    steps:
      - uses: actions/checkout@v5
        with: { persist-credentials: false }
      - name: Publish the image with the released binaries
        run: |
          image=$REGISTRY/$GITHUB_REPOSITORY:${GITHUB_REF_NAME#v}
          docker login "$REGISTRY" --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          gh release download "$GITHUB_REF_NAME" --pattern 'assize_linux_*.tar.gz'
          for arch in amd64 arm64; do
            tar xzf "assize_linux_$arch.tar.gz" assize
            docker run --rm --volume "$PWD:/src" --workdir /src golang:1.26-bookworm \
              tools/image --arch "$arch" --tag "$image-$arch" assize image.tar
            docker load --input image.tar
            docker push "$image-$arch"
          done
          latest=()
          [[ $GITHUB_REF_NAME = *-* ]] || latest=(--tag "${image%:*}:latest")
          docker buildx imagetools create --tag "$image" "${latest[@]}" "$image-amd64" "$image-arm64"
      - name: Publish the Helm chart
        run: |
          version=${GITHUB_REF_NAME#v}
          helm registry login "$REGISTRY" --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          helm package deploy/helm/assize --version "$version" --app-version "$version"
          helm push "assize-$version.tgz" "oci://$REGISTRY/$GITHUB_REPOSITORY_OWNER/charts"
