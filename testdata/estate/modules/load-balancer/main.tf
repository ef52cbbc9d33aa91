# An application load balancer with one listener and a target group for each path.

locals {
  routes = var.create ? var.routes : {}
}

resource "aws_lb" "this" {
  count = var.create ? 1 : 0

  name            = var.name
  subnets         = var.subnets
  security_groups = var.security_groups
  tags            = var.tags
}

resource "aws_lb_target_group" "this" {
  for_each = local.routes

  name        = "${var.name}-${each.key}"
  vpc_id      = var.vpc_id
  target_type = "ip"
  protocol    = "HTTP"
  port        = 8080
  tags        = var.tags
}

resource "aws_lb_listener" "this" {
  count = var.create ? 1 : 0

  load_balancer_arn = aws_lb.this[0].arn
  protocol          = "HTTP"
  port              = 80
  tags              = var.tags

  default_action {
    type = "fixed-response"

    fixed_response {
      content_type = "text/plain"
      status_code  = "404"
    }
  }
}

resource "aws_lb_listener_rule" "this" {
  for_each = local.routes

  listener_arn = aws_lb_listener.this[0].arn
  priority     = each.value.priority
  tags         = var.tags

  condition {
    path_pattern {
      values = [each.value.path]
    }
  }

  action {
    type             = "forward"
    target_group_arn = aws_lb_target_group.this[each.key].arn
  }
}
