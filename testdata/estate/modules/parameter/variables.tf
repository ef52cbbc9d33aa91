variable "create" {
  type    = bool
  default = true
}

variable "name" {
  type = string
}

variable "value" {
  type = string
}

variable "secure" {
  type    = bool
  default = false
}

variable "tags" {
  type    = map(string)
  default = {}
}
