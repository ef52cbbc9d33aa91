output "vpc_id" {
  value = module.vpc.id
}

output "public_subnets" {
  value = module.vpc.public_subnets
}

output "private_subnets" {
  value = module.vpc.private_subnets
}

output "database_subnets" {
  value = module.vpc.database_subnets
}

output "security_groups" {
  value = {
    web      = module.web_group.id
    service  = module.service_group.id
    database = module.database_group.id
  }
}

output "zone_id" {
  value = aws_route53_zone.this.zone_id
}
