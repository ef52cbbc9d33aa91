remote_state {
  backend  = "s3"
  generate = { path = "backend.tf", if_exists = "overwrite_terragrunt" }
  config = {
    bucket       = "assize-example-state"
    key          = "${path_relative_to_include()}.tfstate"
    region       = "us-east-1"
    use_lockfile = true
  }
}

generate "provider" {
  path      = "provider.tf"
  if_exists = "overwrite_terragrunt"
  contents  = <<-END
    provider "aws" {
      region = "us-east-1"
    }
  END
}
