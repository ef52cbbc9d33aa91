resource "terraform_data" "subnet" {
  for_each = { a = 0, b = 1, c = 2 }
  input    = { cidr = cidrsubnet("10.0.0.0/16", 8, each.value), size = "small", tags = { owner = "platform" } }
}

output "subnet_ids" {
  value = [for subnet in terraform_data.subnet : subnet.id]
}
