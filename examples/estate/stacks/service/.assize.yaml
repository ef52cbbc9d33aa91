# Three instances, configured inline instead of in var files.
workspace: "{{ .Instance }}"
instances:
  dev:
  staging:
  prod:
    env:
      TF_VAR_size: medium
