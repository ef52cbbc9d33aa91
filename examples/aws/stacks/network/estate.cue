package estate

import "registry.opentofu.org/hashicorp/aws"

$settings: state: s3: {
	bucket:       "assize-example-state"
	key:          "network.tfstate"
	region:       "us-east-1"
	use_lockfile: true
}

$aws: aws.#Provider & {
	$version: "~> 6.0"
	region:   "us-east-1"
	default_tags: [{tags: owner: "platform"}]
}

vpc: $aws.#Resource.aws_vpc & {cidr_block: "10.20.0.0/16"}

subnet: $aws.#Resource.aws_subnet & {vpc_id: vpc.id, cidr_block: "10.20.1.0/24"}

gateway: $aws.#Resource.aws_internet_gateway & {vpc_id: vpc.id}

routes: $aws.#Resource.aws_route_table & {vpc_id: vpc.id}

internet: $aws.#Resource.aws_route & {
	route_table_id:         routes.id
	destination_cidr_block: "0.0.0.0/0"
	gateway_id:             gateway.id
}

association: $aws.#Resource.aws_route_table_association & {subnet_id: subnet.id, route_table_id: routes.id}

internal: $aws.#Resource.aws_security_group & {
	name:   "shop-internal"
	vpc_id: vpc.id
	ingress: [{from_port: 8080, to_port: 8080, protocol: "tcp", cidr_blocks: [vpc.cidr_block]}]
}

$output: {
	vpc_id:            vpc.id
	subnet_id:         subnet.id
	internal_group_id: internal.id
}
