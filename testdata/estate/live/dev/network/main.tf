module "vpc" {
  source = "../../../modules/vpc"

  name  = local.name
  cidr  = "10.10.0.0/16"
  zones = ["us-east-1a", "us-east-1b"]
  tags  = local.tags
}

module "web_group" {
  source = "../../../modules/security-group"

  name   = "${local.name}-web"
  vpc_id = module.vpc.id
  ingress = {
    https = { port = 443, cidr = "0.0.0.0/0" }
  }
  tags = local.tags
}

module "service_group" {
  source = "../../../modules/security-group"

  name   = "${local.name}-service"
  vpc_id = module.vpc.id
  ingress = {
    http = { port = 8080, cidr = "10.10.0.0/16" }
  }
  tags = local.tags
}

module "database_group" {
  source = "../../../modules/security-group"

  name   = "${local.name}-database"
  vpc_id = module.vpc.id
  ingress = {
    postgres = { port = 5432, cidr = "10.10.0.0/16" }
  }
  tags = local.tags
}

resource "aws_route53_zone" "this" {
  name = "dev.shop.test"
  tags = local.tags
}
