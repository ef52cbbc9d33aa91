name: Assize apply
description: Apply one plan, or plan a stack again after its dependencies. Needs the setup action.
inputs:
  run-id:
    description: The run_id of the matrix entry.
    required: true
outputs:
  summary:
    description: The plan's change counts, as JSON.
    value: ${{ steps.assize.outputs.summary }}
runs:
  using: composite
  steps:
    - id: assize
      shell: bash
      env:
        RUN_ID: ${{ inputs.run-id }}
      run: exec assize apply --run-id "$RUN_ID" # exec lets a cancellation reach the tool
