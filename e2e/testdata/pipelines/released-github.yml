name: assize
on:
  pull_request:
  push: {branches: ["main"]}
  workflow_dispatch:
permissions: {contents: write, pull-requests: write, id-token: write}
concurrency: assize-${{ github.ref }}-${{ github.event_name == 'schedule' }}
jobs:
  assize:
    uses: assize-iac/assize/.github/workflows/pipeline.yml@main
    with:
      release: https://github.com/assize-iac/assize/releases/latest/download
      aws-plan-role: ${{ vars.ASSIZE_PLAN_ROLE }}
      aws-apply-role: ${{ vars.ASSIZE_APPLY_ROLE }}
    secrets:
      plan-key: ${{ secrets.ASSIZE_PLAN_KEY }}
      plan-env: ${{ secrets.ASSIZE_PLAN_ENV }}
      apply-env: ${{ secrets.ASSIZE_APPLY_ENV }}
