variable "name" {
  type = string
}

variable "namespace" {
  type = string
}

variable "tag" {
  type = string
}

variable "database_password" {
  type = string
}

variable "values" {
  type    = list(string)
  default = []
}

resource "helm_release" "this" {
  name      = var.name
  namespace = var.namespace
  chart     = "${path.module}/../../charts/service"
  wait      = false # the cluster has no nodes

  values = concat([yamlencode({
    image    = { repository = "shop/${var.name}", tag = var.tag }
    database = { url = "postgres://${var.name}:${var.database_password}@db.shop.test/${var.name}" }
  })], var.values)
}
