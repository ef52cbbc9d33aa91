output "host" {
  value = try(aws_db_instance.this[0].address, null)
}

output "port" {
  value = try(aws_db_instance.this[0].port, null)
}

output "database" {
  value = try(aws_db_instance.this[0].db_name, null)
}

output "username" {
  value = try(aws_db_instance.this[0].username, null)
}
