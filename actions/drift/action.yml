name: Assize drift
description: Check one stack for drift. Needs the setup action.
inputs:
  run-id:
    description: The run_id of the matrix entry.
    required: true
outputs:
  drifted:
    description: Whether the stack has drifted.
    value: ${{ steps.assize.outputs.drifted }}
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
      run: |
        assize drift --run-id "$RUN_ID" &
        trap 'kill -TERM $!; wait $!; exit 1' INT TERM # lets a cancellation reach the tool
        # Drift exits 2, but so does a crash, which writes no outputs.
        wait $! || { [ $? = 2 ] && grep -qx drifted=true "$GITHUB_OUTPUT"; }
