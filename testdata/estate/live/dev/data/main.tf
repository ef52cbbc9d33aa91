module "key" {
  source = "../../../modules/key"

  name = local.name
  tags = local.tags
}

module "uploads" {
  source = "../../../modules/bucket"

  name    = "${local.name}-uploads"
  key_arn = module.key.arn
  tags    = local.tags
}

module "assets" {
  source = "../../../modules/bucket"

  name    = "${local.name}-assets"
  key_arn = module.key.arn
  tags    = local.tags
}

module "carts" {
  source = "../../../modules/table"

  name     = "${local.name}-carts"
  hash_key = "customer"
  tags     = local.tags
}

module "events" {
  source = "../../../modules/topic"

  name   = "${local.name}-events"
  queues = { orders = module.orders.arn }
  tags   = local.tags
}

module "orders" {
  source = "../../../modules/queue"

  name               = "${local.name}-orders"
  visibility_seconds = 60
  tags               = local.tags
}

module "settings" {
  source = "../../../modules/parameter"
  for_each = {
    currency  = "EUR"
    page_size = "20"
    support   = "help@shop.test"
  }

  name  = "/${local.name}/${each.key}"
  value = each.value
  tags  = local.tags
}

resource "random_password" "signing" {
  length  = 32
  special = false
}

module "signing_key" {
  source = "../../../modules/parameter"

  name   = "/${local.name}/signing_key"
  value  = random_password.signing.result
  secure = true
  tags   = local.tags
}
