# Assize in a new VPC, with a certificate and a DNS record. See docs/operations/aws.md.

variable "image" {
  description = "Assize container image."
  type        = string
}

variable "hostname" {
  description = "Host name of the server."
  type        = string
}

variable "zone_id" {
  description = "Public Route 53 zone of the host name."
  type        = string
}

variable "database_ca_file" {
  description = "File with the RDS certificate bundle of the region."
  type        = string
}

provider "aws" {
  default_tags {
    tags = { Owner = "platform" }
  }
}

module "assize" {
  source = "../.."

  image                    = var.image
  hostname                 = var.hostname
  certificate_arn          = aws_acm_certificate_validation.this.certificate_arn
  database_ca_pem          = file(var.database_ca_file)
  vpc_id                   = aws_vpc.this.id
  load_balancer_subnet_ids = aws_route_table_association.public[*].subnet_id
  private_subnet_ids       = aws_route_table_association.private[*].subnet_id
}

output "assize" {
  description = "Outputs of the module."
  value       = module.assize
}
