variable "create" {
  type    = bool
  default = true
}

variable "name" {
  type = string
}

variable "blocked_countries" {
  type = list(string)
}

variable "tags" {
  type    = map(string)
  default = {}
}
