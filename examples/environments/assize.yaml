tool: tofu
environments: [dev, staging, prod]
env:
  TF_VAR_environment: "{{ .Instance }}"
