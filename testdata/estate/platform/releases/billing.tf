module "billing" {
  source            = "../modules/service"
  name              = "billing"
  namespace         = kubernetes_namespace_v1.this.id
  tag               = "2.0.1"
  database_password = data.terraform_remote_state.roles.outputs.billing_password
}
