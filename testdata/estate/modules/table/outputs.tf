output "name" {
  value = try(aws_dynamodb_table.this[0].name, null)
}

output "arn" {
  value = try(aws_dynamodb_table.this[0].arn, null)
}
