output "arn" {
  value = try(aws_sqs_queue.this[0].arn, null)
}

output "url" {
  value = try(aws_sqs_queue.this[0].url, null)
}
