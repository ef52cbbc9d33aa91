resource "kubernetes_secret_v1" "worker" {
  metadata {
    name      = "worker"
    namespace = kubernetes_namespace_v1.this.id
  }

  data = { ".env" = var.worker_env }
}

resource "kubernetes_manifest" "worker_settings" {
  manifest = {
    apiVersion = "v1"
    kind       = "ConfigMap"
    metadata   = { name = "worker", namespace = kubernetes_namespace_v1.this.metadata[0].name }
    data       = { LOG_LEVEL = "info" }
  }
}

resource "kubernetes_deployment_v1" "worker" {
  wait_for_rollout = false # the cluster has no nodes

  metadata {
    name      = "worker"
    namespace = kubernetes_namespace_v1.this.id
  }

  spec {
    replicas = 2

    selector {
      match_labels = { app = "worker" }
    }

    template {
      metadata {
        labels = { app = "worker" }
      }

      spec {
        container {
          name  = "worker"
          image = "shop/worker:3.2.0"
        }
      }
    }
  }

  lifecycle {
    ignore_changes = [spec[0].replicas]
  }
}
