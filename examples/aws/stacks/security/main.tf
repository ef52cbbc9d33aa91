data "terraform_remote_state" "network" {
  backend = "s3"
  config  = { bucket = "assize-example-state", key = "network.tfstate", region = "us-east-1" }
}

resource "aws_security_group" "app" {
  name   = "shop-app"
  vpc_id = data.terraform_remote_state.network.outputs.vpc_id

  ingress {
    from_port   = 8080
    to_port     = 8080
    protocol    = "tcp"
    cidr_blocks = jsondecode(file("${path.module}/../../shared/allow-list.json"))
  }
}

resource "aws_security_group" "outbound" {
  name   = "shop-outbound"
  vpc_id = data.terraform_remote_state.network.outputs.vpc_id

  # Left unset, ingress is unknown until apply, and the policy denies an unknown value.
  ingress = []
}

resource "aws_vpc_security_group_egress_rule" "https" {
  security_group_id = aws_security_group.outbound.id
  from_port         = 443
  to_port           = 443
  ip_protocol       = "tcp"
  cidr_ipv4         = "0.0.0.0/0"
}

output "outbound_group_id" {
  value = aws_security_group.outbound.id
}

output "app_group_id" {
  value = aws_security_group.app.id
}
