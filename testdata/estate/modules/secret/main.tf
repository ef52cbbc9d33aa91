# A secret in Secrets Manager.

resource "aws_secretsmanager_secret" "this" {
  count = var.create ? 1 : 0

  name                    = var.name
  kms_key_id              = var.key_arn
  recovery_window_in_days = 0
  tags                    = var.tags
}

resource "aws_secretsmanager_secret_version" "this" {
  count = var.create ? 1 : 0

  secret_id     = aws_secretsmanager_secret.this[0].id
  secret_string = var.value
}
