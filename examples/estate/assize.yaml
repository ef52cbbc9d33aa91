# Settings shared by the twelve stacks of Teahouse, a shop with three environments.

stacks:
  instances:
    from_var_files: "env/*.tfvars" # stacks/network/env/dev.tfvars defines stacks/network:dev

tool: tofu

# One state per instance: .cloud/state/dns.tfstate, .cloud/state/network/prod/terraform.tfstate.
backend_config:
  - "path=../../.cloud/state/{{ .Name }}.tfstate"
  - "workspace_dir=../../.cloud/state/{{ .Name }}"

env:
  TF_VAR_environment: "{{ .Instance }}"
  AWS_PROFILE: { plan: reader, apply: deployer } # plans use read-only credentials

environments:
  ":prod": production # other instances use their own name as the environment

policies:
  - path: policy/rules.yaml # checks each resource
  - path: policy/budget.rego # checks each stack's total cost
    stacks: [stacks/network, stacks/database, stacks/service]
