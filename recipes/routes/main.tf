# A Gateway API route from an existing Gateway to the Services of containers.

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

variable "gatewayName" {
  description = "Name of the Gateway that the route attaches to. It must be set."
  type        = string
  default     = ""
}

variable "gatewayNamespace" {
  description = "Namespace of the Gateway. If empty, it is the namespace of the route."
  type        = string
  default     = ""
}

variable "apiVersion" {
  description = "Version of the Gateway API. If empty, it is the newest that the cluster serves."
  type        = string
  default     = ""
}

locals {
  name       = "routes-${substr(sha256(lower(var.context.resource.id)), 0, 13)}"
  namespace  = var.context.runtime.kubernetes.namespace
  properties = var.context.resource.properties
  labels = {
    "radapp.io/resource"    = var.context.resource.name
    "radapp.io/application" = var.context.application.name
    "radapp.io/environment" = var.context.environment.name
  }

  kind    = try(local.properties.kind, "HTTP")
  served  = try([for v in data.kubernetes_resources.definition[0].objects[0].spec.versions : v.name if v.served], [])
  version = coalesce(var.apiVersion, contains(local.served, "v1alpha2") && !contains(local.served, "v1") ? "v1alpha2" : "v1")

  match_fields = { httpMethod = "method", httpHeaders = "headers", httpQueryParams = "queryParams" }
  rules = [for rule in local.properties.rules : {
    matches = [for match in coalescelist(rule.matches, [{}]) : merge(
      { path = { type = "PathPrefix", value = try(match.httpPath, "/") } },
      { for from, to in local.match_fields : to => match[from] if can(match[from]) },
    )]
    backendRefs = [{
      name = lower("${basename(rule.destinationContainer.resourceId)}-${rule.destinationContainer.containerName}")
      port = rule.destinationContainer.containerPort
    }]
  }]
}

# Older releases of the Gateway API serve the kinds other than HTTPRoute only as v1alpha2.
data "kubernetes_resources" "definition" {
  count          = var.apiVersion == "" && local.kind != "HTTP" ? 1 : 0
  api_version    = "apiextensions.k8s.io/v1"
  kind           = "CustomResourceDefinition"
  field_selector = "metadata.name=${lower(local.kind)}routes.gateway.networking.k8s.io"
}

resource "kubernetes_manifest" "route" {
  # The key makes a change of the kind create a new object.
  for_each = toset([local.kind])

  manifest = {
    apiVersion = "gateway.networking.k8s.io/${local.version}"
    kind       = "${each.key}Route"
    metadata   = { name = local.name, namespace = local.namespace, labels = local.labels }
    spec = merge(
      {
        parentRefs = [{ name = var.gatewayName, namespace = coalesce(var.gatewayNamespace, local.namespace) }]
        rules      = [for rule in local.rules : { for key, value in rule : key => value if key != "matches" || local.kind == "HTTP" }]
      },
      { for key, value in local.properties : key => value if key == "hostnames" && contains(["HTTP", "TLS"], local.kind) },
    )
  }

  lifecycle {
    precondition {
      condition     = var.gatewayName != ""
      error_message = "The route has no Gateway: set the recipe parameter gatewayName."
    }
  }
}
