# A recipe for Radial.Core/identities that gives a ServiceAccount on GKE its roles on buckets, through Workload Identity Federation.
# docs/guides/grants.md shows how to register it. It has not run against Google Cloud.

terraform {
  required_providers {
    google = { source = "hashicorp/google" }
  }
}

variable "context" {
  description = "The recipe context, supplied by Radial."
  type        = any
}

variable "pool" {
  description = "The cluster's pool: projects/NUMBER/locations/global/workloadIdentityPools/PROJECT.svc.id.goog."
  type        = string
}

locals {
  account   = var.context.resource.properties
  principal = "principal://iam.googleapis.com/${var.pool}/subject/ns/${local.account.namespace}/sa/${local.account.serviceAccount}"
  buckets   = "//storage.googleapis.com/projects/_/buckets/"
}

data "google_storage_bucket" "granted" {
  for_each = toset([for grant in local.account.grants : grant.scope if startswith(grant.scope, local.buckets)])
  name     = trimprefix(each.value, local.buckets)
}

resource "google_storage_bucket_iam_member" "grant" {
  for_each = { for grant in local.account.grants : "${grant.role} on ${grant.scope}" => grant }

  bucket = trimprefix(each.value.scope, local.buckets)
  role   = each.value.role
  member = local.principal

  lifecycle {
    precondition {
      condition     = startswith(each.value.scope, local.buckets)
      error_message = "This recipe grants roles only on buckets."
    }
    # Google Cloud would accept the binding, and refuse the pod's requests.
    precondition {
      condition     = try(data.google_storage_bucket.granted[each.value.scope].uniform_bucket_level_access, true)
      error_message = "A pod can use ${each.value.scope} only with uniform bucket-level access: set uniform_bucket_level_access = true."
    }
  }
}

# GKE knows the principal by the ServiceAccount's name, so that needs no annotation.
output "result" {
  value = {
    values = { principal = local.principal, annotations = {} }
  }
}
