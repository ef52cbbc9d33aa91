variable "ami" {}

variable "published_ami" {}

resource "random_pet" "name" {}

resource "terraform_data" "template" {
  input = var.ami
}

module "published" {
  source = "./published"
  ami    = var.published_ami
}
