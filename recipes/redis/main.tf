# A Redis server with optional read replicas. server.tf has the objects and the other variables.

variable "image" {
  description = "Container image of the server. If empty, the official one is used."
  type        = string
  default     = ""
}

variable "settings" {
  description = "Values for maxclients, maxmemory and maxmemory-policy."
  type        = map(string)
  default     = {}
}

locals {
  allowed_settings = {
    maxclients = { kind = "count", min = 20, max = 100000 }
    maxmemory  = { kind = "size", min = 4, max = 1048576 }
    maxmemory-policy = {
      kind = "choice"
      of = [
        "noeviction", "allkeys-lru", "allkeys-lfu", "allkeys-random", "volatile-lru", "volatile-lfu", "volatile-random", "volatile-ttl",
      ]
    }
  }
  server = {
    product         = "redis"
    port            = 6379
    memory          = { S = "64Mi", M = "512Mi", L = "1Gi" }
    wanted_settings = var.settings
    setting_rules   = local.allowed_settings
    fixed_primary   = true
    settings        = {}
    problems = [
      can(var.settings.maxmemory) || lookup(var.settings, "maxmemory-policy", "noeviction") == "noeviction" ? "" :
      "The setting maxmemory-policy evicts nothing without maxmemory: set that too.",
    ]
  }
  values = { username = "default", tls = false }
  secrets = {
    password         = local.password
    url              = "redis://default:${local.url.PASSWORD}@${local.host}:6379/0"
    connectionString = "${local.host}:6379,password=${local.password},ssl=False,abortConnect=False"
  }
}

# These describe the images and versions for volume.tf.
locals {
  first_major = 5
  last_minor  = { 5 = 0, 6 = 2, 7 = 4 }
  images = {
    official       = "docker.io/library/redis:7.4"
    pin            = "-bookworm"
    alpine_problem = "The Alpine images of Redis have no bash, which this recipe needs: set image to a Debian variant."
  }
  opened = {
    oldest = 0
    rule   = "Redis cannot read the files of a newer version"
    problem = !local.moves_to_valkey || local.written_before_fork ? "" : join(" ", [
      "Valkey cannot open the volumes of the existing StatefulSet, which ${local.writer} wrote: it reads only the files of Redis up to 7.2.",
      "Keep the present image, or have the Owner register builtin:valkey, request a new resource with that recipe, and move the data with `radial resource copy`.",
    ])
  }

  # The files of Valkey and Redis differ since Redis 7.4. An image of Redis without a version is the newest.
  moves_to_valkey     = can(regex("(^|/)[^/:]*valkey[^/]*$", local.image)) && can(regex("(^|/)[^/:]*redis[^/]*$", local.writer))
  written_before_fork = local.versions.writer > 0 && local.versions.writer < 70400
}
