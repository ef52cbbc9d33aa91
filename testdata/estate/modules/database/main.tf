# A PostgreSQL instance with its subnet and parameter groups.

resource "aws_db_subnet_group" "this" {
  count = var.create ? 1 : 0

  name       = var.name
  subnet_ids = var.subnets
  tags       = var.tags
}

resource "aws_db_parameter_group" "this" {
  count = var.create ? 1 : 0

  name   = var.name
  family = "postgres16"
  tags   = var.tags
}

resource "aws_db_instance" "this" {
  count = var.create ? 1 : 0

  identifier              = var.name
  engine                  = "postgres"
  engine_version          = "16.3"
  instance_class          = var.instance_class
  allocated_storage       = 20
  storage_encrypted       = true
  kms_key_id              = var.key_arn
  db_name                 = var.database
  username                = var.username
  password                = var.password
  db_subnet_group_name    = aws_db_subnet_group.this[0].name
  parameter_group_name    = aws_db_parameter_group.this[0].name
  vpc_security_group_ids  = var.security_groups
  backup_retention_period = 7
  apply_immediately       = true
  skip_final_snapshot     = true
  tags                    = var.tags

  # moto cannot change a password.
  lifecycle {
    ignore_changes = [password]
  }
}
