variable "ami" {}

resource "terraform_data" "template" {
  input = var.ami
}

resource "terraform_data" "secret" {
  input = sensitive(var.ami)
}
