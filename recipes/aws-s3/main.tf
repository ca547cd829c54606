# A private, encrypted and versioned bucket in Amazon S3. docs/reference/aws-recipes.md describes it.

terraform {
  required_providers {
    aws = { source = "hashicorp/aws", version = "~> 6.46" }
  }
}

variable "context" {
  description = "The recipe context, supplied by Radial."
  type        = any
}

variable "radial_lineage" {
  description = "An id of this state, supplied by Radial."
  type        = string
}

# Only the registration sets the following variables.

variable "prefix" {
  description = "Start of the names in AWS. Each installation in an account needs its own."
  type        = string
}

variable "backupDays" {
  description = "Least number of days for which replaced and deleted objects are kept."
  type        = number
  default     = 30
  nullable    = false
}

# A resource may set the following variables.

variable "backupKeep" {
  description = "Days for which replaced and deleted objects are kept, if that is more than backupDays."
  type        = number
  default     = 0
  nullable    = false
}

variable "storage" {
  description = "A minimum, which S3 always meets."
  type        = string
  default     = ""
  nullable    = false
}

variable "replicas" {
  description = "A minimum, which S3 always meets."
  type        = number
  default     = 1
  nullable    = false
}

variable "serviceName" {
  description = "It is refused, because S3 answers only under its own host names."
  type        = string
  default     = ""
  nullable    = false
}

# The recipe for the cluster has these too. They are accepted so that one chart suits both, and a warning names those that are set.

variable "backupBucket" {
  description = "It has no effect on AWS."
  default     = null
}

variable "backupClaim" {
  description = "It has no effect on AWS."
  default     = null
}

variable "backupDisk" {
  description = "It has no effect on AWS."
  default     = null
}

variable "backupImage" {
  description = "It has no effect on AWS."
  default     = null
}

variable "backupSchedule" {
  description = "It has no effect on AWS."
  default     = null
}

variable "backupSecret" {
  description = "It has no effect on AWS."
  default     = null
}

variable "backupStorage" {
  description = "It has no effect on AWS."
  default     = null
}

variable "image" {
  description = "It has no effect on AWS."
  default     = null
}

variable "openShift" {
  description = "It has no effect on AWS."
  default     = null
}

variable "disruptionBudget" {
  description = "It has no effect on AWS."
  default     = null
}

variable "pod" {
  description = "It has no effect on AWS."
  default     = null
}

variable "resources" {
  description = "It has no effect on AWS."
  default     = null
}

variable "storageClass" {
  description = "It has no effect on AWS."
  default     = null
}

variable "updateScripts" {
  description = "It has no effect on AWS."
  default     = null
}

locals {
  without_equivalent = {
    backupBucket   = var.backupBucket
    backupClaim    = var.backupClaim
    backupDisk     = var.backupDisk
    backupImage    = var.backupImage
    backupSchedule = var.backupSchedule
    backupSecret   = var.backupSecret
    backupStorage  = var.backupStorage
    image          = var.image
    openShift      = var.openShift
    pod            = var.pod
    resources      = var.resources
    storageClass   = var.storageClass
    updateScripts  = var.updateScripts
  }
  ignored = [for name, value in local.without_equivalent : name if !contains(["null", "\"\"", "false", "{}"], jsonencode(value))]
}

data "aws_caller_identity" "current" {}
data "aws_region" "current" {}
data "aws_partition" "current" {}

locals {
  properties = try(var.context.resource.properties, {})
  region     = data.aws_region.current.region
  hash       = sha256(lower("${local.region} ${var.context.environment.id} ${var.context.resource.id}"))
  name       = "${var.prefix}-${data.aws_caller_identity.current.account_id}-${substr(local.hash, 0, 20)}"
  tags = {
    "radapp.io/resource" = substr(join("", regexall("[\\w./-]", var.context.resource.id)), 0, 256)
    "radapp.io/lineage"  = var.radial_lineage
  }

  host        = "s3.${local.region}.${data.aws_partition.current.dns_suffix}"
  backup_days = ceil(max(var.backupDays, var.backupKeep))

  problems = compact([
    can(regex("^[a-z](-?[a-z0-9])*$", var.prefix)) && length(var.prefix) <= 24 ? "" :
    "The prefix must start with a letter and have at most 24 lower-case letters, digits and single hyphens: register another.",
    var.backupDays >= 1 ? "" : "The parameter backupDays must be at least 1.",
    var.serviceName == "" ? "" : "S3 has no equivalent of serviceName: remove it, and read the endpoint from the connection.",
  ])
  warnings = compact([
    length(local.ignored) == 0 ? "" :
    "These parameters have no effect on S3, which keeps earlier versions for ${local.backup_days} days: ${join(", ", local.ignored)}.",
    contains(["data", local.name], try(coalesce(local.properties.containerName), "data")) ? "" :
    "The property containerName has no effect on S3: read the name of the bucket from the connection.",
  ])
}

# A killed run may have created the bucket without recording it. Only such a bucket has this state's tag. Any other fails the creation.
data "aws_resourcegroupstaggingapi_resources" "created" {
  resource_type_filters = ["s3"]
  tag_filter {
    key    = "radapp.io/lineage"
    values = [var.radial_lineage]
  }
}

import {
  for_each = [
    for found in data.aws_resourcegroupstaggingapi_resources.created.resource_tag_mapping_list :
    local.name if endswith(found.resource_arn, ":::${local.name}")
  ]
  to = aws_s3_bucket.this
  id = each.value
}

# The provider prefers separate resources to these blocks. A deletion would destroy those first, and so leave a bucket that S3 then
# refuses to delete without its versioning.
resource "aws_s3_bucket" "this" {
  bucket        = local.name
  region        = local.region
  force_destroy = false
  tags          = local.tags

  versioning {
    enabled = true
  }

  server_side_encryption_configuration {
    rule {
      apply_server_side_encryption_by_default {
        sse_algorithm = "AES256"
      }
    }
  }

  lifecycle_rule {
    id                                     = "expire-earlier-versions"
    enabled                                = true
    abort_incomplete_multipart_upload_days = 7
    expiration {
      expired_object_delete_marker = true
    }
    noncurrent_version_expiration {
      days = local.backup_days
    }
  }

  lifecycle {
    ignore_changes = [bucket, region]
    precondition {
      condition     = length(local.problems) == 0
      error_message = join(" ", local.problems)
    }
    postcondition {
      condition     = self.bucket == local.name
      error_message = "The bucket ${self.bucket} in ${self.region} cannot get another prefix or region: take that change back."
    }
  }
}

resource "aws_s3_bucket_public_access_block" "this" {
  bucket                  = aws_s3_bucket.this.id
  block_public_acls       = true
  block_public_policy     = true
  ignore_public_acls      = true
  restrict_public_buckets = true
  skip_destroy            = true # It goes with the bucket, and must stay if the bucket does.
}

# There is no key. With empty variables an SDK goes on to the pod's role, whereas it would take an unexpanded $(NAME) for a key.
output "result" {
  sensitive = true
  value = {
    values = {
      containerName = aws_s3_bucket.this.bucket
      region        = local.region
      endpoint      = "https://${local.host}"
      host          = local.host
      port          = 443
      accountName   = ""
    }
    secrets = {
      accountKey       = ""
      connectionString = "https://${local.host}/${aws_s3_bucket.this.bucket}"
    }
    grants = [{ role = "s3-read-write", scope = aws_s3_bucket.this.arn }]
  }
}

# The warning names parameters without their values, so it reveals no secret among them.
output "recipeWarning" {
  value = nonsensitive(sensitive(join(" ", local.warnings)))
}
