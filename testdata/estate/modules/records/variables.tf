variable "zone_id" {
  type = string
}

variable "records" {
  type = map(string)
}
