backend_config: [backend.hcl, "key={{ .Path }}/{{ .Instance }}.tfstate"]
instances: [dev, staging, prod]
