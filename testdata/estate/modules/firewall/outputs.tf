output "arn" {
  value = try(aws_wafv2_web_acl.this[0].arn, null)
}
