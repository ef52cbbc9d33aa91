name: Assize resolve
description: Bind this workflow run to its dispatch and list its stacks. Needs the setup action.
inputs:
  dispatch:
    description: The workflow's dispatch input.
    required: true
  role-map:
    description: JSON object that gives a role to each path:instance, :instance or prefix/.
outputs:
  matrix:
    description: A matrix whose entries have run_id, key, environment and role.
    value: ${{ steps.assize.outputs.matrix }}
  affected:
    description: The stack keys, as a JSON array.
    value: ${{ steps.assize.outputs.affected }}
  count:
    description: The number of stacks.
    value: ${{ steps.assize.outputs.count }}
runs:
  using: composite
  steps:
    - id: assize
      shell: bash
      env:
        DISPATCH: ${{ inputs.dispatch }}
        ROLE_MAP: ${{ inputs.role-map }}
      run: assize resolve --role-map "$ROLE_MAP" -- "$DISPATCH"
