# A Fargate service with its cluster, roles and logs. An autoscaler owns the number of tasks.

resource "aws_ecs_cluster" "this" {
  count = var.create ? 1 : 0

  name = var.name
  tags = var.tags
}

resource "aws_cloudwatch_log_group" "this" {
  count = var.create ? 1 : 0

  name              = "/ecs/${var.name}"
  retention_in_days = 30
  tags              = var.tags
}

module "execution_role" {
  source = "../role"

  create     = var.create
  name       = "${var.name}-execution"
  service    = "ecs-tasks.amazonaws.com"
  statements = [{ actions = ["secretsmanager:GetSecretValue"], resources = values(var.secrets) }]
  tags       = var.tags
}

module "task_role" {
  source = "../role"

  create     = var.create
  name       = "${var.name}-task"
  service    = "ecs-tasks.amazonaws.com"
  statements = var.statements
  tags       = var.tags
}

resource "aws_ecs_task_definition" "this" {
  count = var.create ? 1 : 0

  family                   = var.name
  requires_compatibilities = ["FARGATE"]
  network_mode             = "awsvpc"
  cpu                      = 256
  memory                   = 512
  execution_role_arn       = module.execution_role.arn
  task_role_arn            = module.task_role.arn
  tags                     = var.tags

  container_definitions = jsonencode([{
    name         = "main"
    image        = var.image
    essential    = true
    portMappings = [{ containerPort = 8080, hostPort = 8080, protocol = "tcp" }]
    environment  = [for name, value in var.environment : { name = name, value = value }]
    secrets      = [for name, arn in var.secrets : { name = name, valueFrom = arn }]
    logConfiguration = {
      logDriver = "awslogs"
      options   = { awslogs-group = aws_cloudwatch_log_group.this[0].name }
    }
  }])

  lifecycle {
    create_before_destroy = true
  }
}

resource "aws_ecs_service" "this" {
  count = var.create ? 1 : 0

  name            = var.name
  cluster         = aws_ecs_cluster.this[0].arn
  task_definition = aws_ecs_task_definition.this[0].arn
  launch_type     = "FARGATE"
  desired_count   = 2
  tags            = var.tags

  network_configuration {
    subnets         = var.subnets
    security_groups = var.security_groups
  }

  load_balancer {
    target_group_arn = var.target_group_arn
    container_name   = "main"
    container_port   = 8080
  }

  lifecycle {
    ignore_changes = [desired_count]
  }
}
