# A MySQL server with one database and optional read replicas. server.tf has the objects and the other variables.

variable "image" {
  description = "Container image of the server. If empty, the resource's version decides."
  type        = string
  default     = ""
}

locals {
  server = {
    product           = "mysql"
    port              = 3306
    memory            = { S = "512Mi" }
    image             = coalesce(var.image, "docker.io/library/mysql:${local.mysql_version}")
    fixed_primary     = true
    supplied_password = try(local.properties.password, "")
    settings = {
      DATABASE = try(coalesce(local.properties.database), "mysql_db")
      USERNAME = try(coalesce(local.properties.username), "admin")
    }
    problems = [
      var.replicas > 1 && local.mysql_version == "5.7" ?
      "This recipe cannot replicate MySQL 5.7: set replicas to 1, or use version 8.0 or newer." : ""
    ]
  }
  mysql_version = try(coalesce(local.properties.version), "8.4")
  address       = "mysql://${local.url.USERNAME}:${local.url.PASSWORD}@${local.host}:3306/${local.url.DATABASE}"
  values        = { database = local.server.settings.DATABASE, username = local.server.settings.USERNAME }
  secrets       = { password = local.password, url = local.address, connectionString = local.address }
}
