output "arn" {
  value = try(aws_lambda_function.this[0].arn, null)
}
