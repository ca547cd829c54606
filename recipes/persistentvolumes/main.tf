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

# The size is a minimum, so that a rollback past a grown volume does not fail.
data "kubernetes_persistent_volume_claim_v1" "claim" {
  metadata {
    name      = local.name
    namespace = local.namespace
  }
}

locals {
  sizes = {
    wanted  = "${local.properties.sizeInGib}Gi"
    present = try(data.kubernetes_persistent_volume_claim_v1.claim.spec[0].resources[0].requests.storage, "")
  }
  bytes = {
    for key, size in local.sizes : key => try(
      tonumber(size),
      regex("^[0-9.]+", size) *
      pow(endswith(size, "i") ? 1024 : 1000, 1 + index(["K", "M", "G", "T", "P"], upper(regex("[kKMGTP]", size)))),
      0
    )
  }
  is_larger = local.bytes.wanted > 0 && local.bytes.present > local.bytes.wanted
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
      requests = { storage = local.is_larger ? local.sizes.present : local.sizes.wanted }
    }
  }

  # Most storage classes bind a claim only when a pod uses it.
  wait_until_bound = false

  lifecycle {
    create_before_destroy = true
  }
}

output "result" {
  value = { values = {} }
}

output "recipeWarning" {
  value = !local.is_larger ? "" : (
    "The claim keeps ${local.sizes.present} of storage instead of ${local.sizes.wanted}, because volumes only grow."
  )
}
