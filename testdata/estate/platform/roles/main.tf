terraform {
  backend "local" {}
}

provider "postgresql" {
  host    = "localhost"
  sslmode = "disable"
}

module "orders" {
  source   = "../modules/role"
  name     = "orders"
  rotation = "first"
}

output "orders_password" {
  value     = module.orders.password
  sensitive = true
}
