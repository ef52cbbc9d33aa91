variable "existing" { default = false }

locals {
  rbac = "rbac.authorization.k8s.io"
  eks  = "service.beta.kubernetes.io/aws-load-balancer"
  bindings = {
    bad-admin    = { role = "cluster-admin", group = "ops" }
    bad-everyone = { role = "view", group = "system:unauthenticated" }
    viewers      = { role = "view", group = "ops" }
  }
}

resource "kubernetes_cluster_role_binding_v1" "main" {
  for_each = local.bindings
  metadata { name = each.key }
  role_ref {
    api_group = local.rbac
    kind      = "ClusterRole"
    name      = each.value.role
  }
  subject {
    kind = "Group"
    name = each.value.group
  }
}

resource "kubernetes_role_binding_v1" "namespace_admin" {
  metadata { name = "admin" }
  role_ref {
    api_group = local.rbac
    kind      = "ClusterRole"
    name      = "cluster-admin"
  }
  subject {
    kind = "Group"
    name = "ops"
  }
}

resource "kubernetes_manifest" "binding" {
  for_each = local.bindings
  manifest = {
    apiVersion = "${local.rbac}/v1"
    kind       = "ClusterRoleBinding"
    metadata   = { name = each.key }
    roleRef    = { apiGroup = local.rbac, kind = "ClusterRole", name = each.value.role }
    subjects   = [{ kind = "Group", name = each.value.group }]
  }
}

resource "kubernetes_manifest" "namespace_admin" {
  manifest = {
    apiVersion = "${local.rbac}/v1"
    kind       = "RoleBinding"
    metadata   = { name = "admin", namespace = "default" }
    roleRef    = { apiGroup = local.rbac, kind = "ClusterRole", name = "cluster-admin" }
  }
}

resource "kubernetes_cluster_role_v1" "main" {
  for_each = {
    bad      = { group = "*", resource = "*", verb = "*" }
    reader   = { group = "*", resource = "*", verb = "get" }
    pods     = { group = "*", resource = "pods", verb = "*" }
    operator = { group = "example.test", resource = "*", verb = "*" }
  }
  metadata { name = each.key }
  rule {
    api_groups = [each.value.group]
    resources  = [each.value.resource]
    verbs      = [each.value.verb]
  }
}

resource "kubernetes_service_v1" "main" {
  for_each = {
    bad-unset = { port = 22 }
    bad-all   = { port = 5432, sources = ["0.0.0.0/0"] }
    private   = { port = 22, sources = ["10.0.0.0/8"] }
    web       = { port = 443 }
    internal  = { port = 5432, type = "ClusterIP" }
    aks       = { port = 5432, annotations = { "service.beta.kubernetes.io/azure-load-balancer-internal" = "true" } }
    bad-aks   = { port = 5432, annotations = { "service.beta.kubernetes.io/azure-load-balancer-internal" = "false" } }
    gke       = { port = 5432, annotations = { "networking.gke.io/load-balancer-type" = "Internal" } }
    bad-gke   = { port = 5432, annotations = { "networking.gke.io/load-balancer-type" = "External" } }

    earlier-gke     = { port = 5432, annotations = { "cloud.google.com/load-balancer-type" = "Internal" } }
    bad-earlier-gke = { port = 5432, annotations = { "cloud.google.com/load-balancer-type" = "External" } }
    eks             = { port = 5432, annotations = { "${local.eks}-scheme" = "internal" } }
    bad-eks         = { port = 5432, annotations = { "${local.eks}-scheme" = "internet-facing", "${local.eks}-internal" = "true" } }
    earlier-eks     = { port = 5432, annotations = { "${local.eks}-internal" = "true" } }
    bad-earlier-eks = { port = 5432, annotations = { "${local.eks}-internal" = "false" } }
  }
  metadata {
    name        = each.key
    annotations = try(each.value.annotations, null)
  }
  spec {
    type                        = try(each.value.type, "LoadBalancer")
    load_balancer_source_ranges = try(each.value.sources, null)
    port { port = each.value.port }
  }
}

resource "kubernetes_manifest" "deleted" {
  for_each = var.existing ? { bad = "Namespace", settings = "ConfigMap" } : {}
  manifest = {
    apiVersion = "v1"
    kind       = each.value
    metadata   = merge({ name = each.key }, each.value == "Namespace" ? {} : { namespace = "default" })
  }
}
