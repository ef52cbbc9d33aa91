terraform {
  backend "local" {
    path = "../states/network.tfstate"
  }
}

locals {
  zones = ["a"]
}

resource "terraform_data" "subnet" {
  for_each = toset(local.zones)
  input    = "subnet-${each.key}"
}

output "subnets" {
  value = { for zone, subnet in terraform_data.subnet : zone => subnet.input }
}
