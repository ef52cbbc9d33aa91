terraform {
  required_providers {
    aws = {
      source  = "hashicorp/aws"
      version = "~> 6.0"
    }
  }

  backend "s3" {
    bucket         = "shop-states"
    key            = "dev/app.tfstate"
    region         = "us-east-1"
    use_lockfile   = true
    use_path_style = true
  }
}

provider "aws" {
  region            = "us-east-1"
  s3_use_path_style = true

  default_tags {
    tags = {
      Owner = "platform"
    }
  }
}

module "label" {
  source = "../../../modules/label"

  environment = "dev"
}

data "terraform_remote_state" "network" {
  backend = "s3"
  config = {
    bucket         = "shop-states"
    key            = "dev/network.tfstate"
    region         = "us-east-1"
    use_path_style = true
  }
}

data "terraform_remote_state" "data" {
  backend = "s3"
  config = {
    bucket         = "shop-states"
    key            = "dev/data.tfstate"
    region         = "us-east-1"
    use_path_style = true
  }
}

locals {
  name    = module.label.id
  tags    = module.label.tags
  network = data.terraform_remote_state.network.outputs
  data    = data.terraform_remote_state.data.outputs
}
