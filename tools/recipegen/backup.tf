# The part of the module that backs up a server.

variable "backupSchedule" {
  description = "Cron schedule of backups, in UTC. If empty, there are none."
  type        = string
  default     = ""
}

variable "backupKeep" {
  description = "Number of backups to keep."
  type        = number
  default     = 7
  validation {
    condition     = var.backupKeep >= 1 && var.backupKeep % 1 == 0
    error_message = "The parameter backupKeep must be a whole number of at least 1."
  }
}

variable "backupClaim" {
  description = "Existing PersistentVolumeClaim for the backups. If empty, the recipe creates one."
  type        = string
  default     = ""
}

variable "backupStorage" {
  description = "Size of the backup volume that the recipe creates."
  type        = string
  default     = "16Gi"
}

resource "kubernetes_persistent_volume_claim_v1" "backup" {
  count            = var.backupSchedule != "" && var.backupClaim == "" ? 1 : 0
  wait_until_bound = false
  metadata {
    name      = "${local.name}-backup"
    namespace = local.namespace
    labels    = local.labels
  }
  spec {
    access_modes       = ["ReadWriteOnce"]
    storage_class_name = local.storage_class
    resources { requests = { storage = var.backupStorage } }
  }
}

resource "kubernetes_cron_job_v1" "backup" {
  count      = var.backupSchedule == "" ? 0 : 1
  depends_on = [kubernetes_stateful_set_v1.server, kubernetes_persistent_volume_claim_v1.backup]
  metadata {
    name      = "${local.name}-backup"
    namespace = local.namespace
    labels    = local.labels
  }
  spec {
    schedule           = var.backupSchedule
    timezone           = "Etc/UTC"
    concurrency_policy = "Forbid"
    job_template {
      metadata {}
      spec {
        backoff_limit           = 2
        active_deadline_seconds = 21600 # A backup that hangs must not block all later ones.
        template {
          metadata { labels = { "app.kubernetes.io/instance" = "${local.name}-backup" } }
          spec {
            restart_policy                  = "Never"
            automount_service_account_token = false
            enable_service_links            = false
            security_context {
              run_as_non_root        = true
              run_as_user            = local.user
              run_as_group           = local.user
              fs_group               = local.user
              fs_group_change_policy = "OnRootMismatch"
              seccomp_profile { type = "RuntimeDefault" }
            }
            container {
              name        = "backup"
              image       = try(local.server.backup_image, local.image)
              command     = [local.shell, "-c", local.rotate_script]
              args        = [local.shell, file("${path.module}/backup.sh")]
              working_dir = "/backup"
              env {
                name  = "BACKUP_KEEP"
                value = var.backupKeep
              }
              dynamic "env" {
                for_each = local.env
                content {
                  name  = env.key
                  value = env.value
                }
              }
              dynamic "env" {
                for_each = local.secret_env
                content {
                  name = env.key
                  value_from {
                    secret_key_ref {
                      name = env.value.name
                      key  = env.value.key
                    }
                  }
                }
              }
              security_context {
                allow_privilege_escalation = false
                run_as_non_root            = true
                capabilities { drop = ["ALL"] }
              }
              resources { requests = { cpu = "50m", memory = "64Mi" } }
              volume_mount {
                name       = "backup"
                mount_path = "/backup"
                sub_path   = local.name # It hides all other data in the claim.
              }
            }
            volume {
              name = "backup"
              persistent_volume_claim { claim_name = coalesce(var.backupClaim, "${local.name}-backup") }
            }
          }
        }
      }
    }
  }
}
