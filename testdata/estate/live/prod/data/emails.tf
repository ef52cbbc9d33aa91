module "emails" {
  source = "../../../modules/queue"

  name = "${local.name}-emails"
  tags = local.tags
}
