# An SNS topic that delivers to queues.

resource "aws_sns_topic" "this" {
  count = var.create ? 1 : 0

  name = var.name
  tags = var.tags
}

resource "aws_sns_topic_subscription" "this" {
  for_each = var.create ? var.queues : {}

  topic_arn = aws_sns_topic.this[0].arn
  protocol  = "sqs"
  endpoint  = each.value
}
