variable "create" {
  type    = bool
  default = true
}

variable "name" {
  type = string
}

variable "service" {
  type = string
}

variable "statements" {
  type    = list(object({ actions = list(string), resources = list(string) }))
  default = []
}

variable "tags" {
  type    = map(string)
  default = {}
}
