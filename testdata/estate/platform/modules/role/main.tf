variable "name" {
  type = string
}

variable "rotation" {
  description = "Another value generates a new password."
  type        = string
}

resource "random_password" "this" {
  length  = 24
  special = false
  keepers = { rotation = var.rotation }
}

resource "postgresql_role" "this" {
  name     = var.name
  login    = true
  password = random_password.this.result
}

resource "postgresql_database" "this" {
  name  = var.name
  owner = postgresql_role.this.name
}

output "password" {
  value     = random_password.this.result
  sensitive = true
}
