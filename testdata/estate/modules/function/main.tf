# A Lambda function that packages its own source. Without the zip, as on a new runner, it builds the package again.

data "external" "package" {
  count = var.create ? 1 : 0

  program = ["python3", "${path.module}/package.py", "describe"]
  query   = { source_dir = var.source_dir }
}

resource "local_file" "manifest" {
  count = var.create ? 1 : 0

  filename        = data.external.package[0].result.manifest_file
  content         = data.external.package[0].result.manifest
  file_permission = "0644"
}

resource "null_resource" "archive" {
  count = var.create ? 1 : 0

  triggers = {
    filename  = data.external.package[0].result.filename
    timestamp = data.external.package[0].result.timestamp
  }

  provisioner "local-exec" {
    command = "python3 ${path.module}/package.py build ${local_file.manifest[0].filename} ${self.triggers.timestamp}"
  }
}

resource "aws_cloudwatch_log_group" "this" {
  count = var.create ? 1 : 0

  name              = "/aws/lambda/${var.name}"
  retention_in_days = 30
  tags              = var.tags
}

module "role" {
  source = "../role"

  create     = var.create
  name       = var.name
  service    = "lambda.amazonaws.com"
  statements = concat(var.statements, [{ actions = ["logs:PutLogEvents"], resources = aws_cloudwatch_log_group.this[*].arn }])
  tags       = var.tags
}

resource "aws_lambda_function" "this" {
  count = var.create ? 1 : 0

  function_name = var.name
  role          = module.role.arn
  runtime       = "python3.12"
  handler       = "main.handle"
  memory_size   = var.memory
  filename      = data.external.package[0].result.filename
  tags          = var.tags

  environment {
    variables = var.environment
  }

  # moto reports a logging configuration that was never set.
  lifecycle {
    ignore_changes = [logging_config]
  }

  depends_on = [null_resource.archive]
}
