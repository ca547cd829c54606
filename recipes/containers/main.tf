# A Deployment, a Service for each container with ports, and an optional autoscaler.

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

variable "connectionIdentity" {
  description = "Binds the pods to the cloud identity that has the roles of the connections, supplied by Radial."
  type        = any
  default     = {}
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
  selector   = { "radapp.io/resource" = var.context.resource.name }
  replicas   = try(local.properties.replicas, 1)
  autoscaled = can(local.properties.autoScaling)

  # The enabled connections, by the prefix of their environment variables.
  connections = {
    for name, target in try(var.context.resource.connections, {}) : upper("CONNECTION_${name}_") => target
    if !try(local.properties.connections[name].disableDefaultEnvVars, false)
  }
  is_secret = { for prefix, target in local.connections : prefix => lower(target.type) == "radius.security/secrets" }
  connection_secrets = {
    for prefix, target in local.connections : prefix => local.is_secret[prefix] ? target.name : target.properties.secretName
    if local.is_secret[prefix] || try(length(target.properties.secretName) > 0, false)
  }

  connection_env = merge([for prefix, target in local.connections : {
    for key, value in merge(target, try(target.properties, {})) :
    "${prefix}${upper(key)}" => try(tostring(value), jsonencode(value))
    if value != null && !contains(["properties", "provisioningState", "recipe", "secretName", "status"], key)
  } if !local.is_secret[prefix]]...)

  # The secrets of connections reach the pods through a Secret, because more people may read a Deployment.
  secret_name = "${local.name}-connections"
  secret_variables = flatten([
    for name, properties in try(var.context.resource.secretProperties, {}) : [for p in properties : upper("CONNECTION_${name}_${p}")]
  ])
  secret_env = { for name, value in local.connection_env : name => value if contains(local.secret_variables, name) }

  # A registration that has not asked for the values of secrets gets references to them.
  referenced_env = merge([for name, target in try(var.context.resource.connections, {}) : {
    for key, s in try(target.secrets, {}) : upper("CONNECTION_${name}_${key}") => { secretName = basename(s.source), key = s.key }
  } if can(local.connections[upper("CONNECTION_${name}_")]) && !can(var.context.resource.secretProperties[name])]...)

  # Plain values come last, because $(NAME) can only refer to an earlier variable. The dollar signs of connections are
  # doubled so that Kubernetes does not expand them.
  env = { for key, c in local.properties.containers : key => concat(
    [for name, value in local.connection_env : try(
      { name = name, secret = { secretName = local.secret_name, key = local.secret_variables[index(local.secret_variables, name)] } },
      { name = name, value = replace(value, "$", "$$") },
    ) if !can(c.env[name]) && !can(local.referenced_env[name])],
    [for name, secret in local.referenced_env : { name = name, secret = secret } if !can(c.env[name])],
    [for name, e in try(c.env, {}) : { name = name, secret = e.valueFrom.secretKeyRef } if can(e.valueFrom.secretKeyRef)],
    [for name, e in try(c.env, {}) : { name = name, value = try(e.value, "") } if !can(e.valueFrom.secretKeyRef)],
  ) }

  resources = { for key, c in local.properties.containers : key => {
    for bound, a in try(c.resources, {}) : bound => merge(try({ cpu = a.cpu }, {}), try({ memory = "${a.memoryInMib}Mi" }, {}))
  } }

  sidecar = try(local.properties.extensions.daprSidecar, null)
  dapr = {
    "dapr.io/enabled"  = "true"
    "dapr.io/app-id"   = coalesce(try(local.sidecar.appId, ""), local.name)
    "dapr.io/app-port" = try(tostring(local.sidecar.appPort), "")
    "dapr.io/config"   = try(local.sidecar.config, "")
  }

  metrics = [for m in try(local.properties.autoScaling.metrics, []) : merge(m, {
    target_type = can(m.target.averageUtilization) ? "Utilization" : can(m.target.averageValue) ? "AverageValue" : "Value"
  })]
}

# An autoscaler ignores a Deployment without replicas, so stopping and starting replace the Deployment.
resource "terraform_data" "stopped" {
  input = local.replicas == 0
}

resource "kubernetes_secret_v1" "connections" {
  count = length(local.secret_env) > 0 ? 1 : 0
  metadata {
    name      = local.secret_name
    namespace = local.namespace
    labels    = local.labels
  }
  data = local.secret_env
}

# The provider plans no new resource version for a changed Secret, so a random id stands for it.
resource "terraform_data" "secret_version" {
  count            = length(kubernetes_secret_v1.connections)
  triggers_replace = local.secret_env
  depends_on       = [kubernetes_secret_v1.connections]
}

resource "kubernetes_service_account_v1" "account" {
  count = can(var.connectionIdentity.serviceAccountAnnotations) ? 1 : 0
  metadata {
    name        = local.name
    namespace   = local.namespace
    labels      = local.labels
    annotations = try(var.connectionIdentity.serviceAccountAnnotations, {})
  }
}

resource "kubernetes_deployment_v1" "deployment" {
  depends_on = [kubernetes_service_account_v1.account]
  metadata {
    name      = local.name
    namespace = local.namespace
    labels    = local.labels
  }
  spec {
    replicas = local.autoscaled ? null : local.replicas
    selector {
      match_labels = local.selector
    }
    template {
      metadata {
        labels = merge(local.labels, try(var.connectionIdentity.podLabels, {}))
        annotations = merge(
          try(var.connectionIdentity.podAnnotations, {}),
          { for key, value in local.dapr : key => value if local.sidecar != null && value != "" },
          [for v in terraform_data.secret_version : { "radapp.io/secret-version" = v.id }]...
        )
      }
      spec {
        enable_service_links = false
        service_account_name = try(var.connectionIdentity.serviceAccountName, null)

        dynamic "init_container" {
          for_each = { for key, c in local.properties.containers : key => c if try(c.initContainer, false) }
          iterator = container
          content {
            name        = lower(container.key)
            image       = container.value.image
            command     = try(container.value.command, null)
            args        = try(container.value.args, null)
            working_dir = try(container.value.workingDir, null)
            resources {
              requests = try(local.resources[container.key].requests, {})
              limits   = try(local.resources[container.key].limits, {})
            }
            dynamic "env" {
              for_each = local.env[container.key]
              content {
                name  = env.value.name
                value = try(env.value.value, null)
                dynamic "value_from" {
                  for_each = try([env.value.secret], [])
                  content {
                    secret_key_ref {
                      name = lower(value_from.value.secretName)
                      key  = value_from.value.key
                    }
                  }
                }
              }
            }
            dynamic "env_from" {
              for_each = local.connection_secrets
              content {
                prefix = env_from.key
                secret_ref {
                  name = lower(env_from.value)
                }
              }
            }
            dynamic "port" {
              for_each = try(container.value.ports, {})
              content {
                name           = lower(port.key)
                container_port = port.value.containerPort
                protocol       = try(port.value.protocol, "TCP")
              }
            }
            dynamic "volume_mount" {
              for_each = try(container.value.volumeMounts, [])
              content {
                name       = lower(volume_mount.value.volumeName)
                mount_path = volume_mount.value.mountPath
              }
            }
          }
        }

        dynamic "container" {
          for_each = { for key, c in local.properties.containers : key => c if !try(c.initContainer, false) }
          content {
            name        = lower(container.key)
            image       = container.value.image
            command     = try(container.value.command, null)
            args        = try(container.value.args, null)
            working_dir = try(container.value.workingDir, null)
            resources {
              requests = try(local.resources[container.key].requests, {})
              limits   = try(local.resources[container.key].limits, {})
            }
            dynamic "env" {
              for_each = local.env[container.key]
              content {
                name  = env.value.name
                value = try(env.value.value, null)
                dynamic "value_from" {
                  for_each = try([env.value.secret], [])
                  content {
                    secret_key_ref {
                      name = lower(value_from.value.secretName)
                      key  = value_from.value.key
                    }
                  }
                }
              }
            }
            dynamic "env_from" {
              for_each = local.connection_secrets
              content {
                prefix = env_from.key
                secret_ref {
                  name = lower(env_from.value)
                }
              }
            }
            dynamic "port" {
              for_each = try(container.value.ports, {})
              content {
                name           = lower(port.key)
                container_port = port.value.containerPort
                protocol       = try(port.value.protocol, "TCP")
              }
            }
            dynamic "volume_mount" {
              for_each = try(container.value.volumeMounts, [])
              content {
                name       = lower(volume_mount.value.volumeName)
                mount_path = volume_mount.value.mountPath
              }
            }
            dynamic "liveness_probe" {
              for_each = try([container.value.livenessProbe], [])
              iterator = probe
              content {
                initial_delay_seconds = try(probe.value.initialDelaySeconds, null)
                period_seconds        = try(probe.value.periodSeconds, null)
                timeout_seconds       = try(probe.value.timeoutSeconds, null)
                success_threshold     = try(probe.value.successThreshold, null)
                failure_threshold     = try(probe.value.failureThreshold, null)
                dynamic "exec" {
                  for_each = try([probe.value.exec], [])
                  content {
                    command = exec.value.command
                  }
                }
                dynamic "tcp_socket" {
                  for_each = try([probe.value.tcpSocket], [])
                  content {
                    port = tcp_socket.value.port
                  }
                }
                dynamic "http_get" {
                  for_each = try([probe.value.httpGet], [])
                  content {
                    path   = http_get.value.path
                    port   = http_get.value.port
                    scheme = upper(try(http_get.value.scheme, "http"))
                    dynamic "http_header" {
                      for_each = try(http_get.value.httpHeaders, [])
                      content {
                        name  = http_header.value.name
                        value = http_header.value.value
                      }
                    }
                  }
                }
              }
            }
            dynamic "readiness_probe" {
              for_each = try([container.value.readinessProbe], [])
              iterator = probe
              content {
                initial_delay_seconds = try(probe.value.initialDelaySeconds, null)
                period_seconds        = try(probe.value.periodSeconds, null)
                timeout_seconds       = try(probe.value.timeoutSeconds, null)
                success_threshold     = try(probe.value.successThreshold, null)
                failure_threshold     = try(probe.value.failureThreshold, null)
                dynamic "exec" {
                  for_each = try([probe.value.exec], [])
                  content {
                    command = exec.value.command
                  }
                }
                dynamic "tcp_socket" {
                  for_each = try([probe.value.tcpSocket], [])
                  content {
                    port = tcp_socket.value.port
                  }
                }
                dynamic "http_get" {
                  for_each = try([probe.value.httpGet], [])
                  content {
                    path   = http_get.value.path
                    port   = http_get.value.port
                    scheme = upper(try(http_get.value.scheme, "http"))
                    dynamic "http_header" {
                      for_each = try(http_get.value.httpHeaders, [])
                      content {
                        name  = http_header.value.name
                        value = http_header.value.value
                      }
                    }
                  }
                }
              }
            }
          }
        }

        dynamic "volume" {
          for_each = try(local.properties.volumes, {})
          content {
            name = lower(volume.key)
            dynamic "persistent_volume_claim" {
              for_each = try([volume.value.persistentVolume], [])
              iterator = claim
              content {
                claim_name = lower(basename(claim.value.resourceId))
                read_only  = try(claim.value.accessMode, "") == "ReadOnlyMany"
              }
            }
            dynamic "secret" {
              for_each = try([volume.value.secretName], [])
              content {
                secret_name = lower(secret.value)
              }
            }
            dynamic "empty_dir" {
              for_each = try([volume.value.emptyDir], [])
              content {
                medium = try(empty_dir.value.medium, "") == "memory" ? "Memory" : ""
              }
            }
          }
        }
      }
    }
  }

  lifecycle {
    replace_triggered_by = [terraform_data.stopped]
    precondition {
      condition     = try(local.properties.restartPolicy, "Always") == "Always"
      error_message = "A Deployment always restarts its containers: remove properties.restartPolicy."
    }
  }
}

locals {
  service_ports = { for key, c in local.properties.containers : key => c.ports if length(try(c.ports, {})) > 0 }
  # The selectors differ and select the same pods, because AKS Automatic refuses two Services with equal selectors.
  service_selectors = [
    local.selector,
    merge(local.selector, { "radapp.io/environment" = var.context.environment.name }),
    merge(local.selector, { "radapp.io/application" = var.context.application.name }),
    local.labels,
  ]
}

resource "kubernetes_service_v1" "services" {
  for_each = local.service_ports

  metadata {
    name      = "${local.name}-${lower(each.key)}"
    namespace = local.namespace
    labels    = local.labels
  }
  spec {
    selector = local.service_selectors[min(index(keys(local.service_ports), each.key), 3)]
    dynamic "port" {
      for_each = each.value
      content {
        name        = lower(port.key)
        port        = port.value.containerPort
        target_port = port.value.containerPort
        protocol    = try(port.value.protocol, "TCP")
      }
    }
  }
}

resource "kubernetes_horizontal_pod_autoscaler_v2" "autoscaler" {
  count = local.autoscaled ? 1 : 0

  metadata {
    name      = local.name
    namespace = local.namespace
    labels    = local.labels
  }
  spec {
    min_replicas = local.replicas
    max_replicas = try(local.properties.autoScaling.maxReplicas, max(10, local.replicas))
    scale_target_ref {
      api_version = "apps/v1"
      kind        = "Deployment"
      name        = kubernetes_deployment_v1.deployment.metadata[0].name
    }
    dynamic "metric" {
      for_each = local.metrics
      content {
        type = metric.value.kind == "custom" ? "External" : "Resource"
        dynamic "resource" {
          for_each = metric.value.kind == "custom" ? [] : [metric.value.kind]
          iterator = kind
          content {
            name = kind.value
            target {
              type                = metric.value.target_type
              average_utilization = try(metric.value.target.averageUtilization, null)
              average_value       = try(metric.value.target.averageValue, null)
              value               = try(metric.value.target.value, null)
            }
          }
        }
        dynamic "external" {
          for_each = metric.value.kind == "custom" ? [metric.value.customMetric] : []
          content {
            metric {
              name = external.value
            }
            target {
              type                = metric.value.target_type
              average_utilization = try(metric.value.target.averageUtilization, null)
              average_value       = try(metric.value.target.averageValue, null)
              value               = try(metric.value.target.value, null)
            }
          }
        }
      }
    }
  }
}

output "result" {
  value = {
    values = {
      hosts = { for key, service in kubernetes_service_v1.services : key => "${service.metadata[0].name}.${local.namespace}" }
    }
  }
}
