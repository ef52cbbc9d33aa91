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

output "app_group_id" {
  value = aws_security_group.app.id
}
