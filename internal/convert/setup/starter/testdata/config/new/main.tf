variable "ok" {
  description = "Whether the resources comply with the rules."
  type        = bool
}

locals {
  tags = { Owner = "platform" }
}

resource "aws_s3_bucket" "logs" {
  bucket = "logs"
  tags   = var.ok ? local.tags : null
}

resource "aws_s3_bucket_acl" "logs" {
  bucket = aws_s3_bucket.logs.id
  acl    = var.ok ? "private" : "public-read"
}

# The ACL rule is about buckets. Objects are left to the public access block.
resource "aws_s3_object" "index" {
  bucket = "site"
  key    = "index.html"
  acl    = "public-read"
  tags   = local.tags
}

resource "aws_s3_bucket_public_access_block" "logs" {
  bucket                  = aws_s3_bucket.logs.id
  block_public_acls       = var.ok
  block_public_policy     = var.ok
  ignore_public_acls      = var.ok ? true : null
  restrict_public_buckets = var.ok ? true : null
}

resource "aws_db_instance" "main" {
  engine              = "postgres"
  instance_class      = "db.t4g.micro"
  publicly_accessible = var.ok ? null : true
  storage_encrypted   = var.ok ? true : null
  tags                = local.tags
}

resource "aws_rds_cluster" "main" {
  engine            = "aurora-postgresql"
  storage_encrypted = var.ok
  tags              = local.tags
}

# Its publicly_accessible is unknown, and cannot be set.
resource "aws_docdb_cluster_instance" "main" {
  cluster_identifier = "main"
  instance_class     = "db.t4g.medium"
  tags               = local.tags
}

resource "aws_lambda_function_url" "main" {
  function_name      = "main"
  authorization_type = var.ok ? "AWS_IAM" : "NONE"
}

# Has authorization_type too, with other values.
resource "aws_apigatewayv2_route" "main" {
  api_id             = "main"
  route_key          = "$default"
  authorization_type = "JWT"
}

resource "aws_ebs_volume" "main" {
  availability_zone = "us-east-1a"
  size              = 1
  encrypted         = var.ok
  tags              = local.tags
}

# Inherits its volume's encryption.
resource "aws_ebs_snapshot" "main" {
  volume_id = aws_ebs_volume.main.id
  tags      = local.tags
}

resource "aws_efs_file_system" "main" {
  encrypted = var.ok ? true : null
  tags      = local.tags
}

resource "aws_instance" "main" {
  for_each      = var.ok ? { encrypted = [true] } : { unset = [], plain = [false] }
  ami           = "ami-12345678"
  instance_type = "t3.micro"
  tags          = local.tags
  dynamic "root_block_device" {
    for_each = each.value
    content {
      encrypted = root_block_device.value
    }
  }
}

resource "aws_sns_topic" "main" {
  for_each          = { new_key = aws_kms_key.main.id, aws_key = "alias/aws/sns" }
  kms_master_key_id = var.ok ? each.value : null
  tags              = local.tags
}

resource "aws_kms_key" "main" {
  enable_key_rotation = var.ok ? true : null
  tags                = local.tags
}

# Asymmetric keys cannot be rotated automatically.
resource "aws_kms_key" "signing" {
  customer_master_key_spec = "RSA_2048"
  key_usage                = "SIGN_VERIFY"
  tags                     = local.tags
}
