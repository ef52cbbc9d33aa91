terraform {
  backend "local" {}
}

locals {
  # Each author adds a file, so that their edits of the same resources merge cleanly.
  authors   = [for name in fileset(path.module, "*.author") : trimsuffix(name, ".author")]
  ports     = { base = 443, author = 8080, colleague = 5432 }
  author    = contains(local.authors, "author")
  colleague = contains(local.authors, "colleague")
}

provider "aws" {
  default_tags {
    tags = { owner = "platform" }
  }
}

resource "aws_security_group" "app" {
  name = "app"
  tags = { for name in local.authors : name => "yes" }

  dynamic "ingress" {
    for_each = local.authors
    content {
      protocol    = "tcp"
      from_port   = local.ports[ingress.value]
      to_port     = local.ports[ingress.value]
      cidr_blocks = ["10.0.0.0/8"]
    }
  }
}

resource "aws_iam_policy" "app" {
  name = "app"
  policy = jsonencode({
    Version   = "2012-10-17"
    Statement = [for name in local.authors : { Effect = "Allow", Action = ["s3:GetObject"], Resource = "arn:aws:s3:::${name}/*" }]
  })
}

variable "password" {
  default   = "canary-reviewed"
  sensitive = true
}

resource "aws_ssm_parameter" "password" {
  name        = "password"
  description = local.colleague ? "edited" : "original"
  type        = "SecureString"
  value       = local.author ? var.password : "canary-original"
}

variable "setting_name" {
  default = "setting"
}

resource "aws_ssm_parameter" "setting" {
  name           = var.setting_name
  type           = "String"
  insecure_value = local.author ? "two" : "one"
}

resource "aws_ssm_parameter" "own" {
  for_each       = toset(local.authors)
  name           = each.key
  type           = "String"
  insecure_value = "one"
}

output "parameters" {
  value = { for name in keys(local.ports) : name => try(aws_ssm_parameter.own[name].arn, null) }
}
