# Builds a container image with BuildKit and pushes it, on every run. Deleting the resource leaves the image.

terraform {
  required_version = ">= 1.5"
  required_providers {
    kubernetes = {
      source  = "hashicorp/kubernetes"
      version = ">= 2.37.1"
    }
  }
}

variable "context" {
  type = any
}

variable "registry" {
  description = "Prefix of the pushed images, HOST[:PORT][/PATH]."
  type        = string
}

variable "registrySecretName" {
  description = "Secret with the registry's username and password, if it needs a login."
  type        = string
  default     = ""
}

data "kubernetes_secret_v1" "registry" {
  count = var.registrySecretName == "" ? 0 : 1
  metadata {
    name      = var.registrySecretName
    namespace = var.context.runtime.kubernetes.namespace
  }
}

locals {
  properties = var.context.resource.properties
  build      = local.properties.build
  flags = flatten([
    [for name, value in try(local.build.args, {}) : ["--arg", name, value]],
    [for platform in try(local.build.platforms, ["linux/amd64", "linux/arm64"]) : ["--platform", platform]],
    "--dockerfile", try(local.build.dockerfile, "Dockerfile"),
    "--registry", var.registry,
    "--source", local.build.source,
    "--tag", try(local.properties.tag, ""),
  ])

  host     = split("/", var.registry)[0]
  auth_key = can(regex("^(index\\.|registry-1\\.)?docker\\.io$", local.host)) ? "https://index.docker.io/v1/" : local.host
  login    = one(data.kubernetes_secret_v1.registry[*].data)
  auths    = try({ (local.auth_key) = { auth = base64encode("${local.login.username}:${local.login.password}") } }, {})
}

resource "terraform_data" "build" {
  triggers_replace = timestamp()

  # This step is separate because the output of a step that uses a secret is hidden.
  provisioner "local-exec" {
    command     = "mkdir -m 700 ${self.id} && printf %s \"$CONFIG\" >${self.id}/config.json"
    environment = { CONFIG = jsonencode({ auths = local.auths }) }
  }

  # A precondition would also prevent deleting the resource after its Secret.
  provisioner "local-exec" {
    command = "[ -z \"$SECRET\" ] || grep -qw auth ${self.id}/config.json || { echo \"$MESSAGE\"; exit 1; }"
    quiet   = true
    environment = {
      SECRET  = var.registrySecretName
      MESSAGE = "the registry's Secret ${var.registrySecretName} is missing or incomplete: create it with the keys username and password"
    }
  }

  # The command becomes the interpreter's last argument. No shell parses the flags.
  provisioner "local-exec" {
    interpreter = concat(["/bin/sh", "${path.module}/build.sh"], local.flags, ["--name"])
    command     = lower(var.context.resource.name)
    quiet       = true
    environment = { DOCKER_CONFIG = self.id, RADIUS_EXEC_OUTPUT = "${self.id}/result.json" }
  }
}

output "result" {
  # The file exists only in the run that built the image.
  value = { values = try(jsondecode(file("${terraform_data.build.id}/result.json")), {}) }
}
