variable "create" {
  type    = bool
  default = true
}

variable "name" {
  type = string
}

variable "vpc_id" {
  type = string
}

variable "subnets" {
  type = list(string)
}

variable "security_groups" {
  type = list(string)
}

variable "routes" {
  type = map(object({ path = string, priority = number }))
}

variable "tags" {
  type    = map(string)
  default = {}
}
