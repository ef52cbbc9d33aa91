resource "random_pet" "name" {}

resource "null_resource" "marker" {}
