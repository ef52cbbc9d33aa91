ami = "ami-0a1"
