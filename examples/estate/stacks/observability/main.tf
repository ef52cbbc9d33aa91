# Health checks for the shop's public hostnames. This stack reads no remote
# state, so .assize.yaml declares its dependency.

terraform {
  backend "local" {}
}

resource "terraform_data" "probe" {
  for_each = toset(["www", "preview"])
  input = {
    url   = "https://${each.key}.teahouse.example"
    every = "1m"
    owner = "team-platform"
  }
}
