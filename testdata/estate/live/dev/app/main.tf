module "registry" {
  source = "../../../modules/registry"

  name             = "${local.name}-api"
  lifecycle_policy = file("${path.module}/image-retention.json")
  tags             = local.tags
}

module "load_balancer" {
  source = "../../../modules/load-balancer"

  name            = local.name
  vpc_id          = local.network.vpc_id
  subnets         = local.network.public_subnets
  security_groups = [local.network.security_groups.web]
  routes = {
    api   = { path = "/api/*", priority = 10 }
    admin = { path = "/admin/*", priority = 20 }
  }
  tags = local.tags
}

module "firewall" {
  source = "../../../modules/firewall"

  name              = local.name
  blocked_countries = ["AQ", "BV"]
  tags              = local.tags
}

module "api" {
  source = "../../../modules/service"

  name             = "${local.name}-api"
  image            = "${module.registry.url}:1.4.0"
  subnets          = local.network.private_subnets
  security_groups  = [local.network.security_groups.service]
  target_group_arn = module.load_balancer.target_groups.api
  environment = {
    CARTS_TABLE   = local.data.carts_table.name
    DATABASE_HOST = local.data.database_host
    DATABASE_NAME = local.data.database_name
    LOG_LEVEL     = "info"
    ORDERS_QUEUE  = local.data.orders_queue.url
  }
  secrets = { DATABASE = local.data.database_secret_arn }
  statements = [
    { actions = ["dynamodb:GetItem", "dynamodb:PutItem"], resources = [local.data.carts_table.arn] },
    { actions = ["sqs:SendMessage"], resources = [local.data.orders_queue.arn] },
    { actions = ["sns:Publish"], resources = [local.data.events_topic_arn] },
  ]
  tags = local.tags
}

module "thumbnails" {
  source = "../../../modules/function"

  name        = "${local.name}-thumbnails"
  source_dir  = "${path.module}/../../../functions/thumbnails"
  memory      = 128
  environment = { BUCKET = local.data.uploads_bucket.name }
  statements  = [{ actions = ["s3:GetObject"], resources = ["${local.data.uploads_bucket.arn}/*"] }]
  tags        = local.tags
}

module "deploy_role" {
  source = "../../../modules/role"

  name       = "${local.name}-deploy"
  service    = "codebuild.amazonaws.com"
  statements = [{ actions = ["lambda:UpdateFunctionCode"], resources = [module.thumbnails.arn] }]
  tags       = local.tags
}

module "records" {
  source = "../../../modules/records"

  zone_id = local.network.zone_id
  records = {
    api = module.load_balancer.dns_name
    www = module.load_balancer.dns_name
  }
}
