# Plans pull requests and applies merges for the pipelines that earlier releases wrote (docs/reference/ci.md#earlier-pipelines).
name: assize
on:
  workflow_call:
    inputs:
      release:
        description: URL of the directory with a release's archives and checksums.txt.
        type: string
        required: true
      directory:
        description: The directory of assize.yaml.
        type: string
        default: .
      runs-on:
        description: Label of a Linux runner.
        type: string
        default: ubuntu-latest
      environment:
        description: The environment whose reviewers approve an apply.
        type: string
        default: production
      aws-plan-role:
        description: The role that plans assume.
        type: string
      aws-apply-role:
        description: The role that applies assume.
        type: string
      aws-region:
        description: The region for those roles.
        type: string
        default: us-east-1
    secrets:
      plan-key:
        description: Encrypts the plans between the jobs.
      plan-env:
        description: NAME=VALUE lines with further credentials for plans.
      apply-env:
        description: NAME=VALUE lines with further credentials for applies.

env:
  ASSIZE_TOOL_DOWNLOAD: "true"
  TERM: dumb
  DIRECTORY: ${{ inputs.directory }}
  SET_UP: |
    while IFS= read -r line; do
      line=${line%$'\r'}
      if [[ $line == *=?* ]]; then
        value=${line#*=}
        # Masking a value such as 1 or true would hide the plan's counts.
        if ((${#value} >= 8)); then echo "::add-mask::$value"; fi
        echo "$line" >>"$GITHUB_ENV"
      fi
    done <<<"$CREDENTIALS"
    if command -v assize; then exit 0; fi
    cd "$(mktemp -dp "$RUNNER_TEMP")"
    archive=assize_linux_$(uname -m | sed 's/x86_64/amd64/; s/aarch64/arm64/').tar.gz
    curl -fsSL --retry 5 -O "$RELEASE/$archive" -O "$RELEASE/checksums.txt"
    sha256sum --check --ignore-missing checksums.txt
    tar xzf "$archive" assize
    pwd >>"$GITHUB_PATH"

jobs:
  plan:
    runs-on: ${{ inputs.runs-on }}
    # Unreviewed code must not be able to push.
    permissions: {contents: read, pull-requests: write, id-token: write}
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with: {fetch-depth: 0, submodules: recursive, lfs: true}
      - name: Set up Assize
        run: bash -ec "$SET_UP"
        env:
          RELEASE: ${{ inputs.release }}
          CREDENTIALS: ${{ secrets.plan-env }}
      # GitHub never gives the cache of a pull request to its base branch.
      - uses: actions/cache@0057852bfaa89a56745cba8c7296529d2fc39830 # v4.3.0
        with:
          path: ~/.cache/assize
          key: assize-${{ runner.arch }}-${{ hashFiles('**/.terraform.lock.hcl', '**/assize.yaml') }}
      - if: inputs.aws-plan-role
        uses: aws-actions/configure-aws-credentials@61815dcd50bd041e203e49132bacad1fd04d2708 # v5.1.1
        with:
          role-to-assume: ${{ inputs.aws-plan-role }}
          aws-region: ${{ inputs.aws-region }}
      - if: github.event_name == 'schedule'
        run: exec assize drift -C "$DIRECTORY" --all --lock=false
      - if: github.event_name != 'schedule'
        id: plan
        run: exec assize ci plan -C "$DIRECTORY"
        env:
          ASSIZE_FORGE_TOKEN: ${{ github.token }}
          ASSIZE_PLAN_KEY: ${{ github.event_name != 'pull_request' && secrets.plan-key || '' }}
          ASSIZE_STACKS: ${{ github.event.inputs.stacks }}
          ASSIZE_ACCEPT: ${{ github.event.inputs.accept || vars.ASSIZE_ACCEPT }}
      - if: steps.plan.outputs.saved
        uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
        with: {name: assize-plans, path: .assize-ci/plans.age, include-hidden-files: true, overwrite: true, retention-days: 7}

  apply:
    needs: plan
    # Not an output of the plan job: GitHub drops those that resemble a secret, which would skip the apply.
    if: github.event_name != 'schedule' && github.ref == format('refs/heads/{0}', github.event.repository.default_branch)
    runs-on: ${{ inputs.runs-on }}
    environment: ${{ inputs.environment }}
    permissions: {contents: write, pull-requests: write, id-token: write}
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with: {fetch-depth: 0, submodules: recursive, lfs: true}
      - name: Set up Assize
        run: bash -ec "$SET_UP"
        env:
          RELEASE: ${{ inputs.release }}
          CREDENTIALS: ${{ secrets.apply-env }}
      - uses: actions/cache@0057852bfaa89a56745cba8c7296529d2fc39830 # v4.3.0
        with:
          path: ~/.cache/assize
          key: assize-${{ runner.arch }}-${{ hashFiles('**/.terraform.lock.hcl', '**/assize.yaml') }}
      # The caller cannot read a variable of the environment.
      - if: inputs.aws-apply-role || vars.ASSIZE_APPLY_ROLE
        uses: aws-actions/configure-aws-credentials@61815dcd50bd041e203e49132bacad1fd04d2708 # v5.1.1
        with:
          role-to-assume: ${{ inputs.aws-apply-role || vars.ASSIZE_APPLY_ROLE }}
          aws-region: ${{ inputs.aws-region }}
      - uses: actions/download-artifact@d3f86a106a0bac45b974a628896c90dbdf5c8093 # v4.3.0
        with: {name: assize-plans, path: .assize-ci}
      - run: exec assize ci apply -C "$DIRECTORY"
        env:
          ASSIZE_FORGE_TOKEN: ${{ github.token }}
          ASSIZE_PLAN_KEY: ${{ secrets.plan-key }}
