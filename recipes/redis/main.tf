# A Redis server with optional read replicas. server.tf has the objects and the other variables.

variable "image" {
  description = "Container image of the server. If empty, the official one is used."
  type        = string
  default     = ""
}

locals {
  server = {
    product       = "redis"
    port          = 6379
    memory        = { S = "64Mi", M = "512Mi", L = "1Gi" }
    fixed_primary = true
    settings      = {}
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
  opened = { oldest = 0, rule = "Redis cannot read the files of a newer version" }
}
