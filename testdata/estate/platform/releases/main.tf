variable "private_values" {
  description = "Helm values as YAML, from a secret store."
  type        = string
  sensitive   = true
}

variable "worker_env" {
  description = "The text of a .env file, from a secret store."
  type        = string
  sensitive   = true
}

resource "kubernetes_namespace_v1" "this" {
  metadata {
    name = "shop"
  }
}

module "orders" {
  source            = "../modules/service"
  name              = "orders"
  namespace         = kubernetes_namespace_v1.this.id
  tag               = "1.4.0"
  database_password = data.terraform_remote_state.roles.outputs.orders_password
  values            = [var.private_values]
}
