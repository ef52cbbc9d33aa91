terraform {
  backend "local" {}
}

data "terraform_remote_state" "cluster" {
  backend = "local"
  config  = { path = "../cluster/terraform.tfstate" }
}

data "terraform_remote_state" "roles" {
  backend = "local"
  config  = { path = "../roles/terraform.tfstate" }
}

provider "kubernetes" {
  host                   = data.terraform_remote_state.cluster.outputs.endpoint
  cluster_ca_certificate = data.terraform_remote_state.cluster.outputs.ca_certificate
  token                  = data.terraform_remote_state.cluster.outputs.admin_token
}

provider "helm" {
  kubernetes = {
    host                   = data.terraform_remote_state.cluster.outputs.endpoint
    cluster_ca_certificate = data.terraform_remote_state.cluster.outputs.ca_certificate
    token                  = data.terraform_remote_state.cluster.outputs.admin_token
  }
}
