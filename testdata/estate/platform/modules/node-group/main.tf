variable "name" {
  type = string
}

variable "join_token" {
  type      = string
  sensitive = true
}

resource "tls_private_key" "this" {
  algorithm = "ED25519"
}

data "cloudinit_config" "this" {
  gzip = false

  part {
    content_type = "text/x-shellscript"
    content      = templatefile("${path.module}/start.sh", { name = var.name, token = var.join_token })
  }
}

# Stands in for a launch template.
resource "terraform_data" "this" {
  triggers_replace = {
    user_data  = data.cloudinit_config.this.rendered
    public_key = tls_private_key.this.public_key_openssh
  }
}

output "public_key" {
  value = tls_private_key.this.public_key_openssh
}
