# The demo applies this stack, then plans it with next = true.
variable "next" {
  default = false
}

resource "terraform_data" "database" {
  triggers_replace = var.next ? "postgres-17" : "postgres-15"
}

resource "terraform_data" "api_role" {
  input = {
    policy = jsonencode({
      Version = "2012-10-17"
      Statement = [{
        Effect   = "Allow"
        Action   = var.next ? ["s3:GetObject", "s3:*"] : ["s3:GetObject"]
        Resource = "arn:aws:s3:::receipts/*"
      }]
    })
  }
}

resource "terraform_data" "queue" {
  for_each = toset(var.next ? ["charges", "refunds"] : ["charges", "legacy"])
  input    = { name = each.key, retention_days = var.next ? 14 : 4 }
}

output "database_url" {
  value     = "postgres://payments@${terraform_data.database.triggers_replace}.internal"
  sensitive = true
}
