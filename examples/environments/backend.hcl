bucket = "assize-example-state"
