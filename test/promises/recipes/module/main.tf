variable "context" {}

variable "note" {
  default = "none"
}

locals {
  name       = var.context.resource.name
  namespace  = var.context.runtime.kubernetes.namespace
  properties = var.context.resource.properties
}

resource "random_password" "main" {
  length  = 20
  special = false
}

resource "kubernetes_config_map_v1" "settings" {
  metadata {
    name        = local.name
    namespace   = local.namespace
    labels      = { version = local.properties.version }
    annotations = { version = local.properties.version }
  }
  data = { version = local.properties.version, note = var.note }
}

resource "kubernetes_secret_v1" "extra" {
  count = contains(local.properties.options, "extra") ? 1 : 0
  metadata {
    name      = "${local.name}-extra"
    namespace = local.namespace
  }
  data = { generated = "hush-extra-${random_password.main.result}" }
}

resource "kubernetes_secret_v1" "main" {
  metadata {
    name      = "${local.name}-login"
    namespace = local.namespace
  }
  data = { token = local.properties.token, generated = "hush-${random_password.main.result}" }
}

resource "kubernetes_service_v1" "main" {
  metadata {
    name      = local.name
    namespace = local.namespace
  }
  spec {
    selector = { app = local.name }
    port {
      port = 5432
    }
  }
}

resource "kubernetes_persistent_volume_claim_v1" "data" {
  count            = contains(local.properties.options, "stateless") ? 0 : 1
  wait_until_bound = false
  metadata {
    name        = "${local.name}-data"
    namespace   = local.namespace
    annotations = contains(local.properties.options, "keep") ? { "helm.sh/resource-policy" = "keep" } : {}
  }
  spec {
    access_modes = ["ReadWriteOnce"]
    resources {
      requests = { storage = "1Gi" }
    }
  }
}

resource "kubernetes_config_map_v1" "broken" {
  count = contains(local.properties.options, "broken") ? 1 : 0
  metadata {
    name      = "${local.name}_Broken"
    namespace = local.namespace
  }
}

output "result" {
  sensitive = true
  value = {
    values  = { applied = local.properties.version, host = kubernetes_service_v1.main.spec[0].cluster_ip }
    secrets = { password = "hush-${random_password.main.result}" }
  }
}
