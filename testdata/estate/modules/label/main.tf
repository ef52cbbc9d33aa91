# Names and tags for everything in one environment.

locals {
  id   = lower(join("-", compact([var.project, var.environment])))
  tags = { Project = var.project, Environment = var.environment }
}
