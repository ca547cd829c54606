# A Kubernetes Secret with the name and the data of the resource.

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

locals {
  name       = lower(var.context.resource.name)
  namespace  = var.context.runtime.kubernetes.namespace
  properties = var.context.resource.properties
  labels = {
    "radapp.io/resource"    = var.context.resource.name
    "radapp.io/application" = var.context.application.name
    "radapp.io/environment" = var.context.environment.name
  }

  kind  = try(local.properties.kind, "generic")
  types = { certificate-pem = "kubernetes.io/tls", basicAuthentication = "kubernetes.io/basic-auth" }
  required_keys = {
    certificate-pem       = ["tls.crt", "tls.key"]
    basicAuthentication   = ["username", "password"]
    azureWorkloadIdentity = ["clientId", "tenantId"]
    awsIRSA               = ["roleARN"]
  }
  missing = [for key in try(local.required_keys[local.kind], []) : key if !contains(keys(local.properties.data), key)]
  not_base64 = [
    for key, entry in local.properties.data : key if try(entry.encoding, "") == "base64" &&
    !can(regex("^([A-Za-z0-9+/]{4})*([A-Za-z0-9+/]{3}=|[A-Za-z0-9+/]{2}==)?$", replace(entry.value, "/[\r\n]/", "")))
  ]
}

resource "kubernetes_secret_v1" "secret" {
  metadata {
    name      = local.name
    namespace = local.namespace
    labels    = local.labels
  }
  type = lookup(local.types, local.kind, "Opaque")
  binary_data = {
    for key, entry in local.properties.data : key => try(entry.encoding, "") == "base64" ? entry.value : base64encode(entry.value)
  }

  lifecycle {
    precondition {
      condition     = length(local.not_base64) == 0
      error_message = "The value of ${join(" and ", local.not_base64)} is not valid base64: encode it, or remove its encoding."
    }
    precondition {
      condition     = length(local.missing) == 0
      error_message = "A secret of the kind ${local.kind} needs more keys: add ${join(" and ", local.missing)} to properties.data."
    }
  }
}
