terraform {
  backend "s3" {
    region       = "us-east-1"
    use_lockfile = true
  }
}

variable "environment" { type = string }
variable "vpc_id" { type = string }
variable "zones" { type = list(string) }
variable "size" { default = "small" }

resource "terraform_data" "server" {
  for_each = toset(var.zones)
  input    = { vpc = var.vpc_id, size = var.size, release = "v1" }
}

output "url" { value = "https://${var.environment}.example.com" }
