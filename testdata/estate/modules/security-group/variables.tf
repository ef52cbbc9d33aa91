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

variable "ingress" {
  type    = map(object({ port = number, cidr = string }))
  default = {}
}

variable "tags" {
  type    = map(string)
  default = {}
}
