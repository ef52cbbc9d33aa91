terraform {
  backend "s3" {
    region       = "us-east-1"
    use_lockfile = true
  }
}

variable "environment" { type = string }

resource "terraform_data" "vpc" {
  input = var.environment
}

output "id" { value = terraform_data.vpc.id }
output "zones" { value = ["a", "b"] }
