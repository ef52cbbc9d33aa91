variable "name" {
  description = "Name of the AWS resources. Changing it replaces them."
  type        = string
  default     = "assize"

  validation {
    condition     = can(regex("^[a-z](-?[a-z0-9])+$", var.name)) && length(var.name) <= 24
    error_message = "The name must have 2 to 24 lowercase letters, digits and single inner hyphens, and start with a letter."
  }
}

variable "image" {
  description = "Assize container image for linux/amd64, with a fixed tag or digest."
  type        = string
}

variable "hostname" {
  description = "Host name at which clients reach the server, such as assize.example.com."
  type        = string

  validation {
    condition     = can(regex("^[a-z0-9-]+(\\.[a-z0-9-]+)+$", var.hostname))
    error_message = "The hostname must be a lowercase DNS name without a scheme or port."
  }
}

variable "certificate_arn" {
  description = "ACM certificate for the host name."
  type        = string
}

variable "vpc_id" {
  description = "VPC of the subnets."
  type        = string
}

variable "load_balancer_subnet_ids" {
  description = "Subnets of the load balancer, in at least two availability zones. They must be public unless internal is set."
  type        = list(string)

  validation {
    condition     = length(var.load_balancer_subnet_ids) >= 2
    error_message = "A load balancer needs at least two subnets."
  }
}

variable "private_subnet_ids" {
  description = "Subnets of the servers and database, in the load balancer's zones. They need a NAT gateway or VPC endpoints."
  type        = list(string)

  validation {
    condition     = length(var.private_subnet_ids) >= 2
    error_message = "RDS needs at least two subnets."
  }
}

variable "internal" {
  description = "Give the load balancer only private addresses."
  type        = bool
  default     = false
}

variable "client_cidrs" {
  description = "IPv4 ranges that may connect: users, agents, Actions runners and webhooks."
  type        = set(string)
  default     = ["0.0.0.0/0"]
}

variable "replicas" {
  description = "Number of servers. Set it to 0 before an upgrade."
  type        = number
  default     = 2
}

variable "cpu" {
  description = "Fargate CPU units of each server."
  type        = number
  default     = 1024
}

variable "memory" {
  description = "Memory of each server in MiB, including policy evaluation."
  type        = number
  default     = 4096
}

variable "environment" {
  description = "Additional environment variables, which override the module's. They are stored in the state."
  type        = map(string)
  default     = {}
}

variable "secrets" {
  description = "Secret environment variables, each the complete ARN of a Secrets Manager secret under the default KMS key."
  type        = map(string)
  default     = {}

  validation {
    condition     = alltrue([for arn in var.secrets : can(regex("^arn:[^:]+:secretsmanager:[^:]+:\\d+:secret:[^:*]+$", arn))])
    error_message = "Each value must be the ARN of a Secrets Manager secret, without a JSON key or version."
  }
}

variable "database" {
  description = "RDS for PostgreSQL settings. Increase password_version to change the password and restart the servers."
  type = object({
    engine_version   = optional(string, "17")
    instance_class   = optional(string, "db.t4g.medium")
    max_storage_gib  = optional(number, 200)
    multi_az         = optional(bool, true)
    backup_days      = optional(number, 14)
    password_version = optional(number, 1)
  })
  default = {}
}

variable "database_ca_pem" {
  description = "RDS certificate bundle of the region, from https://truststore.pki.rds.amazonaws.com/REGION/REGION-bundle.pem. It verifies the database's certificate."
  type        = string
  nullable    = false

  validation {
    condition     = strcontains(var.database_ca_pem, "-----BEGIN CERTIFICATE-----") && length(var.database_ca_pem) <= 32768
    error_message = "The value must be the content of the region's PEM bundle. The global bundle is too large for a task definition."
  }
}

variable "deletion_protection" {
  description = "Refuse to delete the database and load balancer."
  type        = bool
  default     = true
}
