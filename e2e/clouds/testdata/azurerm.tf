locals {
  subscription = "/subscriptions/00000000-0000-0000-0000-000000000001"
  group        = "${local.subscription}/resourceGroups/demo"
  rules = {
    bad_ssh   = { source = "*", port = "22" }
    bad_all   = { source = "Internet", port = "*" }
    bad_lists = { sources = ["0.0.0.0/0"], ports = ["443", "3000-4000"] }
    https     = { source = "*", port = "443" }
    web       = { source = "*", ports = ["80", "443"] }
    private   = { source = "10.0.0.0/8", port = "22" }
    outbound  = { source = "*", port = "*", direction = "Outbound" }
    blocked   = { source = "*", port = "*", access = "Deny" }
    ping      = { source = "*", port = "*", protocol = "Icmp" }
  }
}

resource "azurerm_network_security_rule" "main" {
  for_each                    = local.rules
  resource_group_name         = "demo"
  network_security_group_name = "demo"
  name                        = each.key
  priority                    = 100
  direction                   = try(each.value.direction, "Inbound")
  access                      = try(each.value.access, "Allow")
  protocol                    = try(each.value.protocol, "Tcp")
  source_address_prefix       = try(each.value.source, null)
  source_address_prefixes     = try(each.value.sources, null)
  source_port_range           = "*"
  destination_address_prefix  = "*"
  destination_port_range      = try(each.value.port, null)
  destination_port_ranges     = try(each.value.ports, null)
}

resource "azurerm_network_security_group" "main" {
  for_each            = local.rules
  name                = each.key
  location            = "westeurope"
  resource_group_name = "demo"
  security_rule {
    name                       = each.key
    priority                   = 100
    direction                  = try(each.value.direction, "Inbound")
    access                     = try(each.value.access, "Allow")
    protocol                   = try(each.value.protocol, "Tcp")
    source_address_prefix      = try(each.value.source, null)
    source_address_prefixes    = try(each.value.sources, null)
    source_port_range          = "*"
    destination_address_prefix = "*"
    destination_port_range     = try(each.value.port, null)
    destination_port_ranges    = try(each.value.ports, null)
  }
}

resource "azurerm_network_security_group" "empty" {
  name                = "empty"
  location            = "westeurope"
  resource_group_name = "demo"
}

resource "azurerm_storage_container" "main" {
  for_each              = { bad = "blob", unset = null }
  name                  = each.key
  storage_account_id    = "${local.group}/providers/Microsoft.Storage/storageAccounts/demo"
  container_access_type = each.value
}

resource "azurerm_mssql_firewall_rule" "main" {
  for_each         = { bad = "255.255.255.255", azure_services = "0.0.0.0" }
  name             = each.key
  server_id        = "${local.group}/providers/Microsoft.Sql/servers/demo"
  start_ip_address = "0.0.0.0"
  end_ip_address   = each.value
}

resource "azurerm_postgresql_flexible_server_firewall_rule" "bad" {
  name             = "all"
  server_id        = "${local.group}/providers/Microsoft.DBforPostgreSQL/flexibleServers/demo"
  start_ip_address = "0.0.0.0"
  end_ip_address   = "255.255.255.255"
}

resource "azurerm_role_assignment" "main" {
  for_each = {
    bad_name = { scope = local.subscription, name = "Owner" }
    bad_id   = { scope = local.subscription, id = "/providers/Microsoft.Authorization/roleDefinitions/b24988ac-6180-42a0-ab88-20f7382dd24c" }
    reader   = { scope = local.subscription, name = "Reader" }
    group    = { scope = local.group, name = "Contributor" }
    new      = { scope = azurerm_network_security_group.empty.id, name = "Contributor" }
  }
  principal_id         = "00000000-0000-0000-0000-000000000002"
  scope                = each.value.scope
  role_definition_name = try(each.value.name, null)
  role_definition_id   = try(each.value.id, null)
}

resource "azurerm_role_definition" "main" {
  for_each = { bad = "*", reader = "*/read" }
  name     = each.key
  scope    = local.subscription
  permissions { actions = [each.value] }
}
