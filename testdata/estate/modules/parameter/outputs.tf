output "arn" {
  value = try(aws_ssm_parameter.this[0].arn, null)
}
