output "hosts" {
  value = module.records.names
}

output "registry_url" {
  value = module.registry.url
}
