// Package network defines a network with a subnet in each zone.
package network

import "teahouse.example/platform"

#Network: {
	#use:   platform.#Providers
	#owner!: string
	#zones!: [...string]

	name: #use.random.#Resource.random_pet & {length: 2, prefix: "net", keepers: owner: #owner}
	gateway: #use.tf.#Resource.terraform_data & {input: {network: name.id, role: "gateway"}}
	subnets: {
		for i, z in #zones {
			(z): #use.tf.#Resource.terraform_data & {
				input: {network: name.id, zone: z, range: "10.0.\(i).0/24"}
			}
		}
	}
}
