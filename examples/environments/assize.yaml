tool: tofu
env:
  TF_VAR_environment: "{{ .Instance }}"
