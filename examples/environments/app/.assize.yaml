backend_config: [backend.hcl, "key={{ .Path }}/{{ .Instance }}.tfstate"]
inputs:
  vpc_id: {stack: network, output: id}
  zones: {stack: network}
instances:
  dev:
  staging:
  prod: {var_files: [prod.tfvars]}
