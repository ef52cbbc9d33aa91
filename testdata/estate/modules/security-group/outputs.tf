output "id" {
  value = try(aws_security_group.this[0].id, null)
}
