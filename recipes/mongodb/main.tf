# A MongoDB replica set with one user. server.tf has the objects and the other variables.

variable "image" {
  description = "Container image of the server."
  type        = string
  default     = "docker.io/library/mongo:7.0"
}

variable "username" {
  description = "Name of the administrator."
  type        = string
  default     = "admin"
}

locals {
  server = {
    product  = "mongodb"
    port     = 27017
    memory   = { S = "512Mi" }
    settings = { DATABASE = try(coalesce(local.properties.database), "mongo_db"), USERNAME = var.username }
    problems = [var.replicas % 2 == 0 ? "The servers need a majority to elect a leader: set replicas to an odd number." : ""]
  }
  values = { endpoint = "${local.host}:27017", database = local.server.settings.DATABASE, username = var.username }
  secrets = {
    password = local.password
    connectionString = format(
      "mongodb://%s:%s@%s:27017/%s?authSource=admin&replicaSet=%s",
      local.url.USERNAME, local.url.PASSWORD, local.host, local.url.DATABASE, local.name,
    )
  }
}
