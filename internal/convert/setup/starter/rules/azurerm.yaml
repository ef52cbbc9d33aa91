# Azure: public access, open ports, broad roles and the deletion of data.

- id: azurerm-private-container
  level: deny
  type: azurerm_storage_container
  path: container_access_type
  op: eq
  value: private
  message: anyone can read this container; make it private, and grant a role or a SAS token

- id: azurerm-open-database
  level: deny
  type: azurerm_*sql_*firewall_rule
  path: end_ip_address
  op: ne
  value: 255.255.255.255
  unknown: allow # as with the address of a new gateway
  message: the database is open to the internet; narrow the range, or use a private endpoint

- id: azurerm-open-ingress-rule
  level: deny
  type: azurerm_network_security_rule
  when:
    - {path: "direction", op: eq, value: Inbound}
    - {path: "access", op: eq, value: Allow}
    - any:
        - {path: "source_address_prefix", op: matches, value: '(?i)^(\*|internet|any)$|/0$'}
        - {path: "source_address_prefixes[*]", op: matches, value: /0$}
    - any:
        - {path: "destination_port_range", op: not_in, value: ["", "80", "443"]}
        - {path: "destination_port_ranges[*]", op: not_in, value: ["80", "443"]}
  path: protocol
  op: eq
  value: Icmp
  message: only ports 80 and 443 and ICMP may be open to the internet; narrow the source or the ports

- id: azurerm-open-ingress-inline
  level: deny
  type: azurerm_network_security_group
  when:
    - {path: "security_rule[*].direction", op: eq, value: Inbound}
    - {path: "security_rule[*].access", op: eq, value: Allow}
    - any:
        - {path: "security_rule[*].source_address_prefix", op: matches, value: '(?i)^(\*|internet|any)$|/0$'}
        - {path: "security_rule[*].source_address_prefixes[*]", op: matches, value: /0$}
    - any:
        - {path: "security_rule[*].destination_port_range", op: not_in, value: ["", "80", "443"]}
        - {path: "security_rule[*].destination_port_ranges[*]", op: not_in, value: ["80", "443"]}
  path: security_rule[*].protocol
  op: eq
  value: Icmp
  unknown: allow # the provider computes security_rule when a group has no inline rules
  message: only ports 80 and 443 and ICMP may be open to the internet; narrow the source or the ports

- id: azurerm-broad-role
  level: deny
  type: azurerm_role_assignment
  when:
    - any: # the same three roles, by name and by ID
        - {path: role_definition_name, op: matches, value: '(?i)^(Owner|Contributor|User Access Administrator)$'}
        - {path: role_definition_id, op: matches, value: '(?i)/(8e3af657-a8ff|b24988ac-6180|18d7d88d-d35e)-[^/]+$'}
  path: scope
  op: not_matches
  value: '(?i)^/(subscriptions/[^/]+/?|providers/Microsoft.Management/managementGroups/[^/]+)?$'
  unknown: allow # the provider computes the name from the ID, or the ID from the name
  message: this role controls a whole subscription or more; assign a narrower role, or assign it on a resource group

- id: azurerm-no-wildcard-action
  level: deny
  type: azurerm_role_definition
  path: permissions[*].actions[*]
  op: ne
  value: "*"
  message: list the actions that the role needs

- id: azurerm-keep-data
  level: deny
  type:
    - azurerm_cosmosdb_account
    - azurerm_cosmosdb_sql_container
    - azurerm_cosmosdb_sql_database
    - azurerm_key_vault
    - azurerm_key_vault_key
    - azurerm_kubernetes_cluster
    - azurerm_managed_disk
    - azurerm_mssql_database
    - azurerm_mssql_managed_instance
    - azurerm_mssql_server
    - azurerm_mysql_flexible_database
    - azurerm_mysql_flexible_server
    - azurerm_postgresql_flexible_server
    - azurerm_postgresql_flexible_server_database
    - azurerm_recovery_services_vault
    - azurerm_storage_account
    - azurerm_storage_container
    - azurerm_storage_share
  check: no_delete
  message: deleting or replacing this resource loses its data; use a moved block for a rename, or add an exception
