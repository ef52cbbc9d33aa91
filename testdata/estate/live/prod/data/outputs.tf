output "database_host" {
  value = module.database.host
}

output "database_name" {
  value = module.database.database
}

output "database_secret_arn" {
  value = module.database_secret.arn
}

output "uploads_bucket" {
  value = { name = module.uploads.name, arn = module.uploads.arn }
}

output "carts_table" {
  value = { name = module.carts.name, arn = module.carts.arn }
}

output "events_topic_arn" {
  value = module.events.arn
}

output "orders_queue" {
  value = { url = module.orders.url, arn = module.orders.arn }
}
