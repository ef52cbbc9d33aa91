# Google Cloud: public access, open ports, broad roles and the deletion of data.

- id: google-no-public-member
  level: deny
  type: [google_*_iam_member, google_*_iam_binding]
  when:
    - any:
        - {path: member, op: in, value: &everyone [allUsers, allAuthenticatedUsers]}
        - {path: "members[*]", op: in, value: *everyone}
  path: role
  op: in
  value: &invokers [roles/run.invoker, roles/cloudfunctions.invoker] # a public web service needs one
  unknown: allow # as with the address of a new service account
  message: this grants a role to anyone on the internet; name the members

- id: google-no-public-policy
  level: deny
  type: google_*_iam_policy
  when:
    - {path: "policy_data.bindings[*].members[*]", op: in, value: *everyone}
  path: policy_data.bindings[*].role
  op: in
  value: *invokers
  unknown: allow # as with the address of a new service account
  message: this grants a role to anyone on the internet; name the members

- id: google-no-public-acl
  level: deny
  type: google_storage_*_access_control
  path: entity
  op: not_in
  value: *everyone
  unknown: allow # as with the address of a new service account
  message: this opens the bucket or object to anyone on the internet; name the entity

- &predefined-acl
  id: google-no-public-predefined-acl
  level: deny
  type: google_storage_*_acl
  path: predefined_acl
  op: not_in
  value: [publicRead, publicReadWrite, authenticatedRead]
  message: this opens the bucket or its objects to anyone on the internet; use private or projectPrivate
- {<<: *predefined-acl, id: google-no-public-default-acl, type: google_storage_bucket_acl, path: default_acl}

- id: google-no-public-role-entity
  level: deny
  type: google_storage_*_acl
  path: role_entity[*]
  op: not_matches
  value: ":all(Authenticated)?Users$"
  unknown: allow # the provider computes role_entity when it is not set
  message: this opens the bucket or its objects to anyone on the internet; name the entities

- id: google-no-public-dataset
  level: deny
  type: google_bigquery_dataset
  when:
    - any:
        - {path: "access[*].special_group", op: in, value: *everyone}
        - {path: "access[*].iam_member", op: in, value: *everyone}
  path: access[*].role
  op: absent
  unknown: allow # the provider computes access when it is not set
  message: this opens the dataset to anyone on the internet; name the members

- id: google-no-public-dataset-access
  level: deny
  type: google_bigquery_dataset_access
  when:
    - any:
        - {path: special_group, op: in, value: *everyone}
        - {path: iam_member, op: in, value: *everyone}
  path: role
  op: absent
  unknown: allow # as with the address of a new service account
  message: this opens the dataset to anyone on the internet; name the members

- id: google-open-database
  level: deny
  type: google_sql_database_instance
  path: settings[*].ip_configuration[*].authorized_networks[*].value
  op: not_matches
  value: /0$
  unknown: allow # the provider computes ip_configuration when it is not set
  message: the database is open to the internet; narrow the network, or use the Cloud SQL Auth Proxy

- id: google-open-ingress
  level: deny
  type: google_compute_firewall
  when:
    - {path: direction, op: ne, value: EGRESS}
    - {path: "source_ranges[*]", op: matches, value: /0$}
    - {path: "allow[*].protocol", op: not_in, value: [icmp, "1", "58"]}
  path: allow[*].ports[*]
  op: in
  value: ["80", "443"]
  required: true # without ports, all are open
  message: only ports 80 and 443 and ICMP may be open to the internet; narrow the source ranges or the ports

- id: google-no-basic-role
  level: deny
  type: [google_project_iam_*, google_folder_iam_*, google_organization_iam_*]
  except_type: google_*_iam_member_remove # it takes the role away
  path: role
  op: not_in
  value: [roles/owner, roles/editor]
  unknown: allow # as with the name of a new custom role
  message: this role can change almost everything; grant a predefined or custom role

- id: google-keep-data
  level: deny
  type:
    - google_alloydb_cluster
    - google_bigquery_dataset
    - google_bigtable_instance
    - google_bigtable_table
    - google_compute_disk
    - google_compute_region_disk
    - google_container_cluster
    - google_filestore_instance
    - google_firestore_database
    - google_kms_crypto_key
    - google_project
    - google_spanner_database
    - google_spanner_instance
    - google_sql_database
    - google_sql_database_instance
    - google_storage_bucket
  check: no_delete
  message: deleting or replacing this resource loses its data; use a moved block for a rename, or add an exception
