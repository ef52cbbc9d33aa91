output "name" {
  value = try(aws_s3_bucket.this[0].id, null)
}

output "arn" {
  value = try(aws_s3_bucket.this[0].arn, null)
}
