# The part of the module with which an existing server keeps the scripts that it was created with, and the variables and volumes that go
# with them. No new version of a recipe thus restarts it.

variable "updateScripts" {
  description = "Whether an existing server gets this version's start scripts, which restarts it if they differ."
  type        = bool
  default     = false
}

# Because of the dependency on the key, the plan of a new server does not read the cluster.
data "kubernetes_resources" "earlier_server" {
  depends_on     = [random_password.internal_key]
  api_version    = "apps/v1"
  kind           = "StatefulSet"
  namespace      = local.namespace
  field_selector = "metadata.name=${local.name}"
  lifecycle {
    postcondition {
      condition = (
        try(local.images.alpine_problem, "") == "" || !can(regex(":([^:/]*-)?alpine", var.image)) ||
        can(regex(":([^:/]*-)?alpine", try(
          [for c in self.objects[0].spec.template.spec.containers : c.image if c.name == local.server.product][0],
          self.objects[0].spec.template.spec.containers[0].image,
        )))
      )
      error_message = try(local.images.alpine_problem, "")
    }
  }
}

locals {
  earlier = try(data.kubernetes_resources.earlier_server.objects[0], null)

  # The server is the container with the product's name, or else the first, so a sidecar may have any position.
  container = try(
    [for c in local.earlier.spec.template.spec.containers : c if c.name == local.server.product][0],
    local.earlier.spec.template.spec.containers[0],
    null,
  )

  # The first settings restart a server anyway, so they replace scripts that would not read them.
  keeps = local.container != null && !var.updateScripts && (local.setting_words == "" || can(local.earlier_env.SETTINGS))

  current_start = "${local.has_peers ? file("${path.module}/peers.sh") : ""}${file("${path.module}/start.sh")}"
  current_ready = local.has_peers ? file("${path.module}/ready.sh") : ""
  start_script  = local.keeps ? try(local.container.command[2], local.current_start) : local.current_start
  ready_script  = local.keeps ? try(local.container.readinessProbe.exec.command[2], "") : local.current_ready

  earlier_env    = try({ for e in local.container.env : e.name => try(coalesce(e.value), "") }, {})
  earlier_mounts = try(local.container.volumeMounts[*].name, [])
  peers_env = [
    for name in concat(["REPLICAS", "UNPRIVILEGED"], length(local.setting_rules) > 0 ? ["SETTINGS"] : []) :
    name if local.has_peers && (!local.keeps || contains(keys(local.earlier_env), name))
  ]
  memory_env = [
    for name in ["MEMORY_REQUEST"] : name if try(local.server.sizes_cache, false) && (!local.keeps || can(local.earlier_env[name]))
  ]
  memory_volumes = try(local.server.shared_memory, false) && (!local.keeps || contains(local.earlier_mounts, "shm")) ? ["shm"] : []

  # INIT_SQL stays once the volume has data, because a restart would not run it. Until then, a failing one can be corrected.
  wanted_sql = lookup(local.env, "INIT_SQL", "")
  kept_sql   = local.keeps && local.writer != "" ? lookup(local.earlier_env, "INIT_SQL", "") : local.wanted_sql
}

output "recipeWarning" {
  value = join(" ", concat(
    contains(["", local.kept_sql], local.wanted_sql) ? [] : [
      "The changed initSql has not run, because the database exists already: undo the change, and run the statements yourself",
      "(docs/reference/data-services.md#the-owner).",
    ],
    !local.claim_is_larger ? [] : [
      "The claim for backups keeps ${local.claim_sizes.present} of storage instead of ${var.backupStorage}, because volumes only grow.",
    ],
    var.replicas == 1 || length(local.peers_env) > 0 ? [] : [
      "With the scripts of 0.2.0, a first pod that loses its volume may start empty beside its replicas: set updateScripts, which restarts",
      "the servers.",
    ],
  ))
}
