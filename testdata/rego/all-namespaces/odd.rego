package odd["with-dash"]

deny contains "odd" if input.errored
