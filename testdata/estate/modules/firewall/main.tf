# A WAF web ACL that blocks countries, in the order given.

resource "aws_wafv2_web_acl" "this" {
  count = var.create ? 1 : 0

  name  = var.name
  scope = "REGIONAL"
  tags  = var.tags

  default_action {
    allow {}
  }

  dynamic "rule" {
    for_each = var.blocked_countries

    content {
      name     = "block-${rule.value}"
      priority = rule.key

      action {
        block {}
      }

      statement {
        geo_match_statement {
          country_codes = [rule.value]
        }
      }

      visibility_config {
        metric_name                = "block-${rule.value}"
        cloudwatch_metrics_enabled = false
        sampled_requests_enabled   = false
      }
    }
  }

  visibility_config {
    metric_name                = var.name
    cloudwatch_metrics_enabled = false
    sampled_requests_enabled   = false
  }
}
