terraform {
  backend "local" {}
}

# The tests start the API server. This stack passes its address on, as a stack with a managed cluster would.
variable "endpoint" {
  type = string
}

variable "ca_certificate" {
  type = string
}

variable "admin_token" {
  type      = string
  sensitive = true
}

variable "join_token" {
  type      = string
  sensitive = true
}

module "nodes" {
  source     = "../modules/node-group"
  name       = "shop-nodes"
  join_token = var.join_token
}

output "endpoint" {
  value = var.endpoint
}

output "ca_certificate" {
  value = var.ca_certificate
}

output "admin_token" {
  value     = var.admin_token
  sensitive = true
}

output "node_public_key" {
  value = module.nodes.public_key
}
