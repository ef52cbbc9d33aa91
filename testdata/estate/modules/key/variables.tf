variable "create" {
  type    = bool
  default = true
}

variable "name" {
  type = string
}

variable "tags" {
  type    = map(string)
  default = {}
}
