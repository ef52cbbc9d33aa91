terraform {
  required_providers {
    aws = { source = "hashicorp/aws", version = "~> 6.0" }
  }
}

variable "vpc_id" { type = string }
variable "cidr" { type = string }

resource "aws_subnet" "app" {
  vpc_id     = var.vpc_id
  cidr_block = var.cidr
}
