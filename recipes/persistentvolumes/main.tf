# A PersistentVolumeClaim with the name of the resource.

terraform {
  required_version = ">= 1.5"
  required_providers {
    kubernetes = { source = "hashicorp/kubernetes", version = ">= 2.37.1" }
  }
}

variable "context" {
  description = "The recipe context, supplied by Radial."
  type        = any
}

variable "storageClass" {
  description = "Storage class of the volume. If empty, the cluster's default applies."
  type        = string
  default     = ""
}

locals {
  name       = lower(var.context.resource.name)
  namespace  = var.context.runtime.kubernetes.namespace
  properties = var.context.resource.properties
  labels = {
    "radapp.io/resource"    = var.context.resource.name
    "radapp.io/application" = var.context.application.name
    "radapp.io/environment" = var.context.environment.name
  }
}

# The provider replaces a claim that cannot be changed in place, which deletes its data. Creating the replacement
# first makes such a change fail instead, because the name is taken.
resource "kubernetes_persistent_volume_claim_v1" "claim" {
  metadata {
    name      = local.name
    namespace = local.namespace
    labels    = local.labels
  }
  spec {
    access_modes       = [try(local.properties.allowedAccessModes, "ReadWriteOnce")]
    storage_class_name = var.storageClass == "" ? null : var.storageClass
    resources {
      requests = { storage = "${local.properties.sizeInGib}Gi" }
    }
  }

  # Most storage classes bind a claim only when a pod uses it.
  wait_until_bound = false

  lifecycle {
    create_before_destroy = true
  }
}
