data "aws_region" "current" {}

locals {
  # The database driver reads certificates only from a file, and Fargate cannot mount one.
  database_ca_file = "/tmp/database-ca.pem"
  entry_point      = ["sh", "-c", "printenv DATABASE_CA_PEM >${local.database_ca_file} && exec tini -- assize \"$@\"", "sh"]

  environment = merge({
    ASSIZE_LISTEN          = "0.0.0.0:${local.port}"
    ASSIZE_PUBLIC_URL      = "https://${var.hostname}"
    ASSIZE_INSECURE_HTTP   = "true"
    ASSIZE_TRUSTED_PROXIES = join(",", data.aws_subnet.load_balancer[*].cidr_block)
    ASSIZE_DATA            = "/var/lib/assize"
    ASSIZE_ARTIFACTS       = "s3://${aws_s3_bucket.artifacts.bucket}?region=${data.aws_region.current.region}"
    ASSIZE_ARTIFACT_KEY    = local.artifact_key
    ASSIZE_LOG_FORMAT      = "json"
    ASSIZE_RUN_CAPACITY    = "0" # Fargate does not allow the sandbox's namespaces
    DATABASE_URL           = "postgres://${aws_db_instance.this.username}@${aws_db_instance.this.endpoint}/${aws_db_instance.this.db_name}"
    DATABASE_CA_PEM        = var.database_ca_pem
    PGSSLMODE              = "verify-full"
    PGSSLROOTCERT          = local.database_ca_file
  }, var.environment)

  secrets = merge({ PGPASSWORD = aws_secretsmanager_secret.database.arn }, var.secrets)
}

resource "aws_cloudwatch_log_group" "this" {
  name              = "/ecs/${var.name}"
  retention_in_days = 90
}

resource "aws_ecs_cluster" "this" {
  name = var.name

  configuration {
    execute_command_configuration {
      logging = "NONE" # "assize server admin-token" prints a secret
    }
  }
}

resource "aws_ecs_task_definition" "this" {
  family                   = var.name
  requires_compatibilities = ["FARGATE"]
  network_mode             = "awsvpc"
  cpu                      = var.cpu
  memory                   = var.memory
  execution_role_arn       = aws_iam_role.this["execution"].arn
  task_role_arn            = aws_iam_role.this["task"].arn
  skip_destroy             = true # earlier revisions keep a copy of the encrypted key

  # The root file system stays writable, which ECS Exec requires.
  container_definitions = jsonencode([{
    name         = "assize"
    image        = var.image
    entryPoint   = local.entry_point
    command      = ["server"]
    essential    = true
    user         = "65532:65532"
    portMappings = [{ containerPort = local.port }]
    environment  = [for name, value in local.environment : { name = name, value = value } if !contains(keys(local.secrets), name)]
    secrets      = [for name, arn in local.secrets : { name = name, valueFrom = arn }]
    stopTimeout  = 90 # longer than the server's --grace

    # A new password must start new tasks.
    dockerLabels = { database-password-version = tostring(var.database.password_version) }

    healthCheck = {
      command     = ["CMD", "assize", "server", "healthcheck"]
      interval    = 30
      timeout     = 20
      retries     = 3
      startPeriod = 300
    }

    logConfiguration = {
      logDriver = "awslogs"
      options = {
        awslogs-group         = aws_cloudwatch_log_group.this.name
        awslogs-region        = data.aws_region.current.region
        awslogs-stream-prefix = "server"
      }
    }
  }])
}

resource "aws_ecs_service" "this" {
  name                              = var.name
  cluster                           = aws_ecs_cluster.this.arn
  task_definition                   = aws_ecs_task_definition.this.arn
  desired_count                     = var.replicas
  launch_type                       = "FARGATE"
  enable_execute_command            = true
  health_check_grace_period_seconds = 300 # migrations run before the server listens
  propagate_tags                    = "SERVICE"

  deployment_circuit_breaker {
    enable   = true
    rollback = false # an older server refuses a migrated database
  }

  network_configuration {
    subnets         = var.private_subnet_ids
    security_groups = [aws_security_group.this["server"].id]
  }

  load_balancer {
    target_group_arn = aws_lb_target_group.this.arn
    container_name   = "assize"
    container_port   = local.port
  }

  depends_on = [
    aws_lb_listener.https,
    aws_iam_role_policy.execution,
    aws_iam_role_policy.task,
    aws_vpc_security_group_egress_rule.https,
    aws_vpc_security_group_egress_rule.internal,
    aws_vpc_security_group_ingress_rule.internal,
  ]
}
