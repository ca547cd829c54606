terraform {
  required_providers {
    kubernetes = { source = "hashicorp/kubernetes" }
    random     = { source = "hashicorp/random" }
  }
}

variable "context" {
  type = any
}

resource "random_password" "token" {
  length  = 32
  special = false
}

resource "kubernetes_secret_v1" "token" {
  metadata {
    name      = var.context.resource.name
    namespace = var.context.runtime.kubernetes.namespace
    labels    = { application = var.context.application.name }
  }
  data = { token = random_password.token.result }
}

output "result" {
  sensitive = true
  value = {
    values  = { secretName = var.context.resource.name }
    secrets = { token = random_password.token.result }
  }
}
