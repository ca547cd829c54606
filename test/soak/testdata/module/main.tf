variable "context" {}

locals {
  name       = var.context.resource.name
  namespace  = var.context.runtime.kubernetes.namespace
  properties = var.context.resource.properties
}

resource "random_password" "main" {
  length  = 20
  special = false
}

resource "kubernetes_config_map_v1" "parts" {
  count = local.properties.parts
  metadata {
    name      = "${local.name}-${count.index}"
    namespace = local.namespace
  }
  data = { serial = local.properties.serial }
}

resource "kubernetes_secret_v1" "main" {
  metadata {
    name      = local.name
    namespace = local.namespace
  }
  data = { token = local.properties.token, password = "hush-${random_password.main.result}" }
}

output "result" {
  sensitive = true
  value = {
    values  = { applied = local.properties.serial }
    secrets = { password = "hush-${random_password.main.result}" }
  }
}
