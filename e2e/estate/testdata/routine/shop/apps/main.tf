module "service" {
  source = "git::GITEA/admin/service.git?ref=v1.0.0"
}

resource "random_pet" "name" {}

resource "terraform_data" "chart" {
  input = "1.0.23"
}

resource "terraform_data" "credential" {
  input = "2027-03-01"
}

resource "terraform_data" "shards" {
  input = 4
}

resource "terraform_data" "record" {
  input = "blue.example.test"
}

resource "terraform_data" "replica" {
  count = 2
}

resource "terraform_data" "database" {
  triggers_replace = "snap-01"
}

output "service_chart" {
  value = module.service.chart
}
