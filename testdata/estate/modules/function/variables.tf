variable "create" {
  type    = bool
  default = true
}

variable "name" {
  type = string
}

variable "source_dir" {
  type = string
}

variable "memory" {
  type    = number
  default = 128
}

variable "environment" {
  type    = map(string)
  default = {}
}

variable "statements" {
  type    = list(object({ actions = list(string), resources = list(string) }))
  default = []
}

variable "tags" {
  type    = map(string)
  default = {}
}
