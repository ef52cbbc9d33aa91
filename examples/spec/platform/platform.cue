// Package platform defines the shared providers. Their constraints apply to every
// resource built from them.
package platform

import (
	rnd "registry.opentofu.org/hashicorp/random"
	tf "terraform.io/builtin/terraform"
)

// #Random constrains pet names to at least two words and a team owner.
#Random: rnd.#Provider & {
	#Resource: random_pet: {
		length: >=2
		keepers: owner: =~"^team-"
	}
}

// #Providers lists the providers passed to each component.
#Providers: {
	random: #Random
	tf:     _tf
}

_tf: tf.#Provider
