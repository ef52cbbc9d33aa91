variable "create" {
  type    = bool
  default = true
}

variable "name" {
  type = string
}

variable "value" {
  type      = string
  sensitive = true
}

variable "key_arn" {
  type    = string
  default = null
}

variable "tags" {
  type    = map(string)
  default = {}
}
