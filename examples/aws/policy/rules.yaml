- id: no-open-ingress
  level: deny
  type: aws_security_group
  path: ingress[*].cidr_blocks[*]
  op: ne
  value: 0.0.0.0/0
  message: ingress must not be open to the internet; list the networks in shared/allow-list.json

- id: instance-type
  level: deny
  type: aws_instance
  path: instance_type
  op: in
  value: [t3.micro, t3.small]
  message: use an approved instance type
