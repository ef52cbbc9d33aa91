variable "create" {
  type    = bool
  default = true
}

variable "name" {
  type = string
}

variable "visibility_seconds" {
  type    = number
  default = 30
}

variable "tags" {
  type    = map(string)
  default = {}
}
