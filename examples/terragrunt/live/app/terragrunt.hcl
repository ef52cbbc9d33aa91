include "root" {
  path = find_in_parent_folders("root.hcl")
}

terraform {
  source = "../../modules//app"
}

dependency "network" {
  config_path  = "../network"
  mock_outputs = { vpc_id = "vpc-mock", cidr = "192.0.2.0/24" }
}

inputs = {
  vpc_id = dependency.network.outputs.vpc_id
  cidr   = cidrsubnet(dependency.network.outputs.cidr, 4, 1)
}
