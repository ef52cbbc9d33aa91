# The source of the plans in rules_test; regenerate.sh makes them.
# "existing" is applied. "passing" and "failing" are planned against its state.
variable "scenario" {
  type = string
}

locals {
  existing = var.scenario == "existing"
  ok       = var.scenario != "failing"
}

terraform {
  required_providers {
    aws = { source = "hashicorp/aws" }
  }
}

provider "aws" {
  default_tags {
    tags = { Team = "platform" }
  }
}

resource "aws_ebs_volume" "deleted" {
  count             = local.ok ? 1 : 0
  availability_zone = "us-east-1a"
  size              = 1
}

resource "aws_ebs_volume" "replaced" {
  availability_zone = local.ok ? "us-east-1a" : "us-east-1b"
  size              = 1
  encrypted         = true
}

# Ten deletes pass. With the volumes, the failing plan has twelve.
resource "aws_cloudwatch_log_group" "stateless" {
  count = local.existing ? 10 : 0
  name  = "stateless-${count.index}"
}

# Replaced helpers do not count.
resource "terraform_data" "package" {
  triggers_replace = var.scenario
}

resource "null_resource" "archive" {
  triggers = { release = var.scenario }
}

resource "local_file" "recipe" {
  filename = "recipe-${var.scenario}.json"
  content  = "{}"
}

resource "local_sensitive_file" "settings" {
  filename = "settings-${var.scenario}.json"
  content  = "{}"
}

module "new" {
  source = "./new"
  count  = local.existing ? 0 : 1
  ok     = local.ok
}
