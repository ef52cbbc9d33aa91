name: Set up Assize
description: Download the server's own assize binary, unless the runner has one on its PATH.
inputs:
  server-url:
    description: The server's public https:// URL.
    required: true
  dispatch:
    description: The workflow's dispatch input.
    required: true
runs:
  using: composite
  steps:
    - shell: bash
      env:
        SERVER_URL: ${{ inputs.server-url }}
        DISPATCH: ${{ inputs.dispatch }}
      run: |
        if [[ ! $SERVER_URL =~ ^https://[^[:space:]]+$ || ! $DISPATCH =~ ^dsp_[0-9A-Za-z]+$ ]]; then
          echo "::error::Invalid server-url or dispatch. Set the ASSIZE_SERVER_URL variable to an https:// URL, and let the server start this workflow."
          exit 1
        fi
        echo "ASSIZE_SERVER_URL=$SERVER_URL" >>"$GITHUB_ENV"
        if command -v assize; then exit 0; fi
        bin=$RUNNER_TEMP/assize-bin
        status=$(curl --silent --show-error --retry 5 --retry-connrefused ${ASSIZE_CA:+--cacert "$ASSIZE_CA"} \
          --create-dirs --output "$bin/assize" --write-out '%{http_code}' \
          "${SERVER_URL%/}/actions/dispatches/$DISPATCH/assize?platform=$RUNNER_OS-$RUNNER_ARCH")
        if [ "$status" != 200 ]; then
          echo "::error::Cannot download assize (HTTP $status): $(head -c 300 "$bin/assize" | tr -d '\r\n')"
          exit 1
        fi
        chmod +x "$bin/assize"
        echo "$bin" >>"$GITHUB_PATH"
