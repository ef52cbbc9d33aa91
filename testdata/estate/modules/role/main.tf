# An IAM role for one service, with a managed policy if it has statements.

locals {
  has_policy = var.create && length(var.statements) > 0
}

data "aws_iam_policy_document" "trust" {
  count = var.create ? 1 : 0

  statement {
    actions = ["sts:AssumeRole"]

    principals {
      type        = "Service"
      identifiers = [var.service]
    }
  }
}

resource "aws_iam_role" "this" {
  count = var.create ? 1 : 0

  name               = var.name
  assume_role_policy = data.aws_iam_policy_document.trust[0].json
  tags               = var.tags
}

resource "aws_iam_policy" "this" {
  count = local.has_policy ? 1 : 0

  name = var.name
  policy = jsonencode({
    Version   = "2012-10-17"
    Statement = [for s in var.statements : { Effect = "Allow", Action = s.actions, Resource = s.resources }]
  })
  tags = var.tags
}

resource "aws_iam_role_policy_attachment" "this" {
  count = local.has_policy ? 1 : 0

  role       = aws_iam_role.this[0].name
  policy_arn = aws_iam_policy.this[0].arn
}
