terraform {
  backend "local" {
    path = "../states/app.tfstate"
  }
}

data "terraform_remote_state" "network" {
  backend = "local"
  config  = { path = "../states/network.tfstate" }
}

resource "terraform_data" "server" {
  for_each = data.terraform_remote_state.network.outputs.subnets
  input    = each.value
}

output "url" {
  value = "https://shop.example.com"
}
