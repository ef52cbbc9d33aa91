terraform {
  required_providers {
    aws = {
      source  = "hashicorp/aws"
      version = "~> 6.0"
    }
  }

  backend "s3" {
    bucket         = "shop-states"
    key            = "prod/network.tfstate"
    region         = "us-east-1"
    use_lockfile   = true
    use_path_style = true
  }
}

provider "aws" {
  region            = "us-west-2"
  s3_use_path_style = true

  default_tags {
    tags = {
      Owner = "platform"
    }
  }
}

module "label" {
  source = "../../../modules/label"

  environment = "prod"
}

locals {
  name = module.label.id
  tags = module.label.tags
}
