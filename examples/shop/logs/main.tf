terraform {
  backend "local" {
    path = "../states/logs.tfstate"
  }
}

resource "terraform_data" "bucket" {
  input = "shop-logs"
}
