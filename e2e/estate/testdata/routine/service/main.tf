resource "terraform_data" "chart" {
  input = "4.2.0"
}

resource "terraform_data" "setup" {
  provisioner "local-exec" {
    command = "sh ${path.module}/setup.sh"
  }
}

output "chart" {
  value = terraform_data.chart.output
}
