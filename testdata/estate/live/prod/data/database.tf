module "database" {
  source = "../../../modules/database"

  name            = local.name
  database        = "shop"
  username        = "shop_app"
  password        = var.database_password
  instance_class  = "db.m6g.large"
  key_arn         = module.key.arn
  subnets         = local.network.database_subnets
  security_groups = [local.network.security_groups.database]
  tags            = local.tags
}

module "database_secret" {
  source = "../../../modules/secret"

  name    = "${local.name}-database"
  key_arn = module.key.arn
  value = jsonencode({
    engine   = "postgres"
    host     = module.database.host
    port     = module.database.port
    dbname   = module.database.database
    username = module.database.username
    password = var.database_password
  })
  tags = local.tags
}
