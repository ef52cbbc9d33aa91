# Stacks and their order are inferred from the backends and remote state reads.
policies:
  - path: policy/rules.yaml
