variable "context" {}
variable "mode" { default = "ReadWriteOnce" }

resource "random_password" "main" {
  length = 20
}

resource "kubernetes_secret_v1" "login" {
  metadata {
    name      = "login"
    namespace = var.context.runtime.kubernetes.namespace
  }
  data = { password = random_password.main.result }
}

resource "kubernetes_persistent_volume_claim_v1" "data" {
  metadata {
    name      = "data"
    namespace = var.context.runtime.kubernetes.namespace
  }
  spec {
    access_modes = [var.mode]
    resources {
      requests = { storage = "1Gi" }
    }
  }
}
