# Policies in the root assize.yaml apply to every stack in the repository,
# unless "stacks" restricts them.
policies:
  - path: policy/rules.json # rules as data: attributes, deletes, modules
  - path: policy/budget.rego # Rego: totals across a plan
  - path: policy/limits.cue # CUE: limits on the size of a change
