resource "aws_iam_role" "app" {
  name = "shop-app"
  assume_role_policy = jsonencode({
    Version   = "2012-10-17"
    Statement = [{ Effect = "Allow", Action = "sts:AssumeRole", Principal = { Service = "ec2.amazonaws.com" } }]
  })
}

resource "aws_iam_instance_profile" "app" {
  name = "shop-app"
  role = aws_iam_role.app.name
}

resource "aws_iam_policy" "assets" {
  name = "shop-assets"
  policy = jsonencode({
    Version   = "2012-10-17"
    Statement = [{ Effect = "Allow", Action = "s3:GetObject", Resource = "arn:aws:s3:::shop-assets-*/*" }]
  })
}

resource "aws_iam_role_policy_attachment" "assets" {
  role       = aws_iam_role.app.name
  policy_arn = aws_iam_policy.assets.arn
}

resource "aws_iam_policy" "operators" {
  name = "shop-operators"
  policy = jsonencode({
    Version = "2012-10-17"
    Statement = [{
      Effect    = "Allow"
      Action    = "ec2:DescribeInstances"
      Resource  = "*"
      Condition = { IpAddress = { "aws:SourceIp" = jsondecode(file("${path.module}/../../shared/allow-list.json")) } }
    }]
  })
}

output "instance_profile" {
  value = aws_iam_instance_profile.app.name
}
