terraform {
  source = "../../modules/workers"

  extra_arguments "images" {
    commands           = get_terraform_commands_that_need_vars()
    required_var_files = ["${get_terragrunt_dir()}/images.tfvars"]
  }
}

remote_state {
  backend  = "local"
  generate = { path = "backend.tf", if_exists = "overwrite" }
  config   = { path = "${get_terragrunt_dir()}/terraform.tfstate" }
}

inputs = {
  published_ami = "ami-0c3"
}
