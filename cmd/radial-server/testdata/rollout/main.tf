# After version 1, the resource's property "change" selects how its objects differ.
terraform {
  required_providers {
    kubernetes = { source = "hashicorp/kubernetes" }
  }
}

variable "context" {
  type = any
}

locals {
  name   = var.context.resource.name
  change = "VERSION" == "1" ? "none" : var.context.resource.properties.change
}

resource "kubernetes_config_map_v1" "data" {
  metadata {
    name      = local.change == "replace" ? "${local.name}-new" : local.name
    namespace = var.context.runtime.kubernetes.namespace
  }
  data = { text = local.change == "update" ? "new" : "old" }

  lifecycle {
    precondition {
      condition     = local.change != "fail"
      error_message = "This version does not support the resource."
    }
  }
}
