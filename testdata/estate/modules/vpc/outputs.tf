output "id" {
  value = local.vpc_id
}

output "public_subnets" {
  value = aws_subnet.public[*].id
}

output "private_subnets" {
  value = aws_subnet.private[*].id
}

output "database_subnets" {
  value = aws_subnet.database[*].id
}

output "nat_ip" {
  value = try(aws_eip.nat[0].public_ip, null)
}
