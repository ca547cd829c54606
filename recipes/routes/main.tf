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
  description = "Version of the Gateway API. If empty, it is v1 for HTTP and v1alpha2 for the other kinds."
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
  version = coalesce(var.apiVersion, local.kind == "HTTP" ? "v1" : "v1alpha2")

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
