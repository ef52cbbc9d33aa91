variable "create" {
  type    = bool
  default = true
}

variable "name" {
  type = string
}

variable "lifecycle_policy" {
  type = string
}

variable "tags" {
  type    = map(string)
  default = {}
}
