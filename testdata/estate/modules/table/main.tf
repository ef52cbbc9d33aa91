# A DynamoDB table whose read capacity belongs to an autoscaler.

resource "aws_dynamodb_table" "this" {
  count = var.create ? 1 : 0

  name           = var.name
  hash_key       = var.hash_key
  read_capacity  = 5
  write_capacity = 5
  tags           = var.tags

  attribute {
    name = var.hash_key
    type = "S"
  }

  lifecycle {
    ignore_changes = [read_capacity]
  }
}
