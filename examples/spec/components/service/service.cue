// Package service defines a service and its replicas.
package service

import (
	"list"

	"teahouse.example/platform"
)

#Service: {
	#use:      platform.#Providers
	#owner!:    string
	#image!:    string
	#replicas: int & >=1 & <=9
	#subnet!:   string // id
	#settings: [string]: string
	#was: string | *"" // previous path, if the service was renamed

	_moved: {
		for part in ["name", "config"] {
			(part): {if #was != "" {$from: "\(#was).\(part)"}}
		}
		for n in list.Range(0, #replicas, 1) {
			"replica\(n)": {if #was != "" {$from: "\(#was).replicas.\(n)"}}
		}
	}

	name: #use.random.#Resource.random_pet & _moved.name & {length: 2, keepers: owner: #owner}
	config: #use.tf.#Resource.terraform_data & _moved.config & {input: #settings}
	replicas: [for n in list.Range(0, #replicas, 1) {
		#use.tf.#Resource.terraform_data & _moved["replica\(n)"] & {
			input: {service: name.id, image: #image, subnet: #subnet, number: n}
			triggers_replace: [config.id]
		}
	}]
}
