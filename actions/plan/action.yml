name: Assize plan
description: Plan one stack and send the plan to the server. Needs the setup action.
inputs:
  run-id:
    description: The run_id of the matrix entry.
    required: true
outputs:
  has-changes:
    description: Whether the plan has changes.
    value: ${{ steps.assize.outputs.has-changes }}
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
      run: exec assize plan --run-id "$RUN_ID" # exec lets a cancellation reach the tool
