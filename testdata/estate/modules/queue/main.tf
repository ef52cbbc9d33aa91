# An SQS queue.

resource "aws_sqs_queue" "this" {
  count = var.create ? 1 : 0

  name                       = var.name
  visibility_timeout_seconds = var.visibility_seconds
  sqs_managed_sse_enabled    = true
  tags                       = var.tags
}
