# A PostgreSQL server with one database and optional read replicas. server.tf has the objects and the other variables.

variable "image" {
  description = "Container image of the server."
  type        = string
  default     = "docker.io/library/postgres:17"
}

locals {
  server = {
    product           = "postgresql"
    port              = 5432
    memory            = { S = "256Mi", M = "1Gi", L = "2Gi" }
    fixed_primary     = true
    started_command   = "pg_isready -q -h 127.0.0.1 -U postgres"
    supplied_password = try(local.properties.password, "")
    settings = {
      DATABASE = try(coalesce(local.properties.database), "postgres_db")
      USERNAME = try(coalesce(local.properties.username), "postgres")
      INIT_SQL = local.init_sql
      PGDATA   = "/data/postgresql"
      PGHOST   = "/tmp"
    }
    problems = [
      length(base64encode(local.init_sql)) > 160000 ? "The property initSql is larger than 120 kB: load the data with a Job instead." : ""
    ]
  }
  init_sql = try(coalesce(local.properties.initSql), "")
  address  = "postgresql://${local.url.USERNAME}:${local.url.PASSWORD}@${local.host}:5432/${local.url.DATABASE}?sslmode=disable"
  values   = { port = "5432", database = local.server.settings.DATABASE, username = local.server.settings.USERNAME }
  secrets  = { password = local.password, url = local.address, connectionString = local.address }
}
