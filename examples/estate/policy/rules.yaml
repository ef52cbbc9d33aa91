# Resource rules for all environments.

- id: owner
  level: deny
  type: terraform_data
  path: input.owner
  op: matches
  value: ^team-[a-z]+$
  message: somebody answers for every resource; set owner

- id: keep-databases
  level: deny
  address: terraform_data.database
  check: no_replace
  message: a routine change never replaces a database, because its data would be gone

- id: module-sources
  level: deny
  check: module_source
  value: ['^\.\./']
  message: modules come from this repository

- id: small-in-size
  level: warn
  type: terraform_data
  path: input.size
  op: in
  value: [small, medium]
  message: anything larger is worth a second look
