module "vpc" {
  source = "../../../modules/vpc"

  name  = local.name
  cidr  = "10.20.0.0/16"
  zones = ["us-west-2a", "us-west-2b"]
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
    http = { port = 8080, cidr = "10.20.0.0/16" }
  }
  tags = local.tags
}

module "database_group" {
  source = "../../../modules/security-group"

  name   = "${local.name}-database"
  vpc_id = module.vpc.id
  ingress = {
    postgres = { port = 5432, cidr = "10.20.0.0/16" }
  }
  tags = local.tags
}

resource "aws_route53_zone" "this" {
  name = "prod.shop.test"
  tags = local.tags
}
