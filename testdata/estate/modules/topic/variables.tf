variable "create" {
  type    = bool
  default = true
}

variable "name" {
  type = string
}

variable "queues" {
  type    = map(string)
  default = {}
}

variable "tags" {
  type    = map(string)
  default = {}
}
