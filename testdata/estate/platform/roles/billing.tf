module "billing" {
  source   = "../modules/role"
  name     = "billing"
  rotation = "first"
}

output "billing_password" {
  value     = module.billing.password
  sensitive = true
}
