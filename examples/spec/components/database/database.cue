// Package database defines a database, its user and its backup location.
package database

import "teahouse.example/platform"

#Database: {
	#use:     platform.#Providers
	#owner!:   string
	#network!: string // id
	#backups: bool | *false

	name: #use.random.#Resource.random_pet & {length: 2, prefix: "db", keepers: owner: #owner}
	user: #use.random.#Resource.random_pet & {length: 3, separator: "_", keepers: owner: #owner}
	server: #use.tf.#Resource.terraform_data & {input: {network: #network, called: name.id, login: user.id}}
	if #backups {
		backups: #use.tf.#Resource.terraform_data & {input: {of: server.id, days: 30}}
	}
	url: "postgres://\(user.id)@\(name.id).teahouse.example/shop"
}
