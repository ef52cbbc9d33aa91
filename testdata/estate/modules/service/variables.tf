variable "create" {
  type    = bool
  default = true
}

variable "name" {
  type = string
}

variable "image" {
  type = string
}

variable "environment" {
  type    = map(string)
  default = {}
}

variable "secrets" {
  type    = map(string)
  default = {}
}

variable "statements" {
  type    = list(object({ actions = list(string), resources = list(string) }))
  default = []
}

variable "subnets" {
  type = list(string)
}

variable "security_groups" {
  type = list(string)
}

variable "target_group_arn" {
  type = string
}

variable "tags" {
  type    = map(string)
  default = {}
}
