# A RabbitMQ broker or cluster with one user. server.tf has the objects and the other variables.

variable "image" {
  description = "Container image of the server. If empty, the official one is used."
  type        = string
  default     = ""
}

variable "username" {
  description = "Name of the user if the resource has none."
  type        = string
  default     = "radial"
}

locals {
  server = {
    product          = "rabbitmq"
    port             = 5672
    memory           = { S = "256Mi" }
    supplied_secrets = local.password_secret == "" ? {} : { PASSWORD = { name = local.password_secret, key = "password" } }
    settings = {
      USERNAME = try(coalesce(local.properties.username), var.username)
      # Clients of the other types declare the queue, possibly with other options.
      QUEUE                  = lower(var.context.resource.type) == "radius.messaging/rabbitmq" ? local.queue : ""
      QUEUE_TYPE             = var.replicas > 1 ? "quorum" : "classic"
      RABBITMQ_CONF_ENV_FILE = "/tmp/rabbitmq-env.conf"
    }
    problems = [var.replicas % 2 == 0 ? "The servers need a majority to elect a leader: set replicas to an odd number." : ""]
  }
  queue           = try(coalesce(local.properties.queue), var.context.resource.name)
  password_secret = try(regex("[^/]*$", local.properties.password), "")
  values          = { vHost = "/", username = local.server.settings.USERNAME, queue = local.queue, tls = false }
  secrets = local.password_secret != "" ? {} : {
    password = local.password
    uri      = "amqp://${local.url.USERNAME}:${local.url.PASSWORD}@${local.host}:5672/%2F"
  }
}

# These describe the images and versions for volume.tf.
locals {
  first_major = 3
  last_minor  = { 3 = 13 }
  images = {
    official = "docker.io/library/rabbitmq:4.2"
    pin      = ""
  }
  opened = {
    oldest = contains([400, 401, 402], local.series) ? 31300 : (local.series - 1) * 100
    rule   = "RabbitMQ cannot be downgraded, and an upgrade cannot skip a minor version, except from 3.13 up to 4.2"
  }
}
