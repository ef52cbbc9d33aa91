output "arn" {
  value = try(aws_lb.this[0].arn, null)
}

output "dns_name" {
  value = try(aws_lb.this[0].dns_name, null)
}

output "target_groups" {
  value = { for name, group in aws_lb_target_group.this : name => group.arn }
}
