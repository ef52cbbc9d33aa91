# An SSM parameter.

resource "aws_ssm_parameter" "this" {
  count = var.create ? 1 : 0

  name           = var.name
  type           = var.secure ? "SecureString" : "String"
  value          = var.secure ? var.value : null
  insecure_value = var.secure ? null : var.value
  tags           = var.tags
}
