# A KMS key and its alias.

resource "aws_kms_key" "this" {
  count = var.create ? 1 : 0

  description         = var.name
  enable_key_rotation = true
  tags                = var.tags
}

resource "aws_kms_alias" "this" {
  count = var.create ? 1 : 0

  name          = "alias/${var.name}"
  target_key_id = aws_kms_key.this[0].key_id
}
