data "terraform_remote_state" "network" {
  backend = "s3"
  config  = { bucket = "assize-example-state", key = "network.tfstate", region = "us-east-1" }
}

data "terraform_remote_state" "security" {
  backend = "s3"
  config  = { bucket = "assize-example-state", key = "security.tfstate", region = "us-east-1" }
}

data "terraform_remote_state" "iam" {
  backend = "s3"
  config  = { bucket = "assize-example-state", key = "iam.tfstate", region = "us-east-1" }
}

data "aws_ami" "linux" {
  owners      = ["amazon"]
  most_recent = true

  filter {
    name   = "name"
    values = ["al2023-ami-2023.*-x86_64"]
  }
}

resource "aws_instance" "app" {
  ami                  = data.aws_ami.linux.id
  instance_type        = "t3.micro"
  subnet_id            = data.terraform_remote_state.network.outputs.subnet_id
  iam_instance_profile = data.terraform_remote_state.iam.outputs.instance_profile
  user_data            = templatefile("${path.module}/user-data.sh.tftpl", { name = "shop", port = 8080 })

  vpc_security_group_ids = [
    data.terraform_remote_state.network.outputs.internal_group_id,
    data.terraform_remote_state.security.outputs.app_group_id,
    data.terraform_remote_state.security.outputs.outbound_group_id,
  ]

  lifecycle {
    ignore_changes = [ami]
  }
}
