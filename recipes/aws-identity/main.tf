# An IAM role for one ServiceAccount (IRSA), with the grants of its workloads. docs/reference/grants.md describes it.

terraform {
  required_providers {
    aws = { source = "hashicorp/aws", version = "~> 6.46" }
  }
}

variable "context" {
  description = "The recipe context, supplied by Radial."
  type        = any
}

variable "permissionsBoundary" {
  description = "ARN of the policy that limits every role."
  type        = string
}

variable "path" {
  description = "Path of new roles in IAM. Existing roles keep theirs."
  type        = string
  default     = "/radial/"
  nullable    = false
}

variable "roles" {
  description = "Further roles that connections may get, each with its actions."
  type        = map(list(string))
  default     = {}
  nullable    = false
}

data "aws_caller_identity" "current" {}
data "aws_partition" "current" {}
data "aws_default_tags" "current" {}

locals {
  s3_read = [
    "s3:GetBucketLocation", "s3:GetBucketVersioning", "s3:ListBucket", "s3:ListBucketVersions",
    "s3:GetObject", "s3:GetObjectAcl", "s3:GetObjectAttributes", "s3:GetObjectTagging",
    "s3:GetObjectVersion", "s3:GetObjectVersionAcl", "s3:GetObjectVersionAttributes", "s3:GetObjectVersionTagging",
  ]
  # No action changes or deletes an earlier version, because those are the bucket's backups.
  s3_write = [
    "s3:PutObject", "s3:DeleteObject", "s3:PutObjectTagging", "s3:DeleteObjectTagging",
    "s3:AbortMultipartUpload", "s3:ListMultipartUploadParts", "s3:ListBucketMultipartUploads",
  ]
  registered = { for role, actions in var.roles : lower(role) => actions }
  actions    = merge({ "s3-read" = local.s3_read, "s3-read-write" = concat(local.s3_read, local.s3_write) }, local.registered)

  account = var.context.resource.properties
  issuer  = trimprefix(local.account.issuer, "https://")
  subject = "system:serviceaccount:${local.account.namespace}:${local.account.serviceAccount}"
  hash    = sha256("${lower(var.context.environment.id)} ${local.issuer} ${local.subject}")
  label   = replace("${local.account.namespace}-${local.account.serviceAccount}", ".", "-")
  name    = "radial-${substr(local.label, 0, 36)}-${substr(local.hash, 0, 20)}"
  iam     = "arn:${data.aws_partition.current.partition}:iam::${data.aws_caller_identity.current.account_id}"

  scopes  = { for grant in local.account.grants : lower(grant.role) => grant.scope... }
  unknown = setsubtract(keys(local.scopes), keys(local.actions))

  problems = compact([
    can(regex("^arn:[a-z-]+:iam::\\w+:policy/", var.permissionsBoundary)) ? "" :
    "The parameter permissionsBoundary must be the ARN of a policy.",
    can(regex("^(/[\\w.-]+)+/$", var.path)) ? "" : "The parameter path must have the form /NAME/.",
    length(local.unknown) == 0 ? "" :
    "The recipe has no role ${join(" or ", local.unknown)}: add it to the parameter roles, or withdraw it with --disallow-role.",
    alltrue([for grant in local.account.grants : startswith(grant.scope, "arn:")]) ? "" :
    "The recipe grants roles only on resources in AWS.",
  ])
}

# A killed run, or one that a restored store does not know, may have created the role. Only such a role has the tag. Any other of
# its name fails the creation. The search covers all paths, because a role keeps its own when the parameter changes.
data "aws_iam_roles" "named" {
  name_regex = "^${local.name}$"
}

data "aws_iam_role" "named" {
  for_each = data.aws_iam_roles.named.names
  name     = each.value
}

import {
  for_each = [
    for role in data.aws_iam_role.named :
    role.name if startswith(role.path, var.path) && lookup(role.tags, "radapp.io/identity", "") == local.hash
  ]
  to = aws_iam_role.this
  id = each.value
}

# The provider removes every tag that is not declared. It sets its default tags itself.
locals {
  current_tags = {
    for key, value in merge(values(data.aws_iam_role.named)[*].tags...) :
    key => value if !can(data.aws_default_tags.current.tags[key])
  }
}

resource "aws_iam_role" "this" {
  name                  = local.name
  path                  = var.path
  permissions_boundary  = var.permissionsBoundary
  force_detach_policies = true # A killed run may have written the policy without recording it.
  tags                  = merge(local.current_tags, { "radapp.io/identity" = local.hash })

  assume_role_policy = jsonencode({
    Version = "2012-10-17"
    Statement = [{
      Effect = "Allow"
      Action = "sts:AssumeRoleWithWebIdentity"
      Principal = {
        Federated = "${local.iam}:oidc-provider/${local.issuer}"
      }
      Condition = {
        StringEquals = { "${local.issuer}:sub" = local.subject, "${local.issuer}:aud" = "sts.amazonaws.com" }
      }
    }]
  })

  lifecycle {
    # Another path would replace the role under its running pods. The other two are the administrator's.
    ignore_changes = [path, description, max_session_duration]
    precondition {
      condition     = length(local.problems) == 0
      error_message = join(" ", local.problems)
    }
  }
}

locals {
  # The objects of a bucket have ARNs of their own.
  bucket_arn = "^arn:[a-z-]+:s3:::[^/]+$"
  statements = [for role, scopes in local.scopes : {
    Effect   = "Allow"
    Action   = lookup(local.actions, role, [])
    Resource = concat(scopes, [for scope in scopes : "${scope}/*" if can(regex(local.bucket_arn, scope))])
  }]

  # Many libraries send an ACL with every upload. These grant nobody else access. A request that lists grantees lacks the key.
  acl_statements = [for role, scopes in local.scopes : {
    Effect    = "Allow"
    Action    = ["s3:PutObjectAcl"]
    Resource  = [for scope in scopes : can(regex(local.bucket_arn, scope)) ? "${scope}/*" : scope]
    Condition = { StringEquals = { "s3:x-amz-acl" = ["private", "bucket-owner-read", "bucket-owner-full-control"] } }
  } if role == "s3-read-write" && !can(local.registered[role])]

  deny_all = [{ Effect = "Deny", Action = ["*"], Resource = ["*"] }]

  # The statement on ACLs repeats each bucket. A role with many does without it, because IAM would refuse the whole policy.
  max_policy   = 10240
  with_acls    = jsonencode({ Version = "2012-10-17", Statement = coalescelist(concat(local.statements, local.acl_statements), local.deny_all) })
  without_acls = jsonencode({ Version = "2012-10-17", Statement = local.statements })
  policy       = length(local.with_acls) <= local.max_policy ? local.with_acls : local.without_acls
}

# Every run overwrites this one policy, so no grant can outlive a lost state. IAM refuses a policy without statements.
resource "aws_iam_role_policy" "this" {
  name   = "connections"
  role   = aws_iam_role.this.name
  policy = local.policy
}

output "result" {
  value = {
    values = {
      principal   = aws_iam_role.this.arn
      annotations = { "eks.amazonaws.com/role-arn" = aws_iam_role.this.arn }
    }
  }
}
