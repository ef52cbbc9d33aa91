package scan

import (
	"cmp"
	"encoding/json"
	"maps"
	"net/url"
	"slices"
	"strings"
)

// This file separates the address of an initialised backend from its login (docs/concepts/warrant.md#addresses-and-logins).

// commonLogins are the settings that identify the caller in any backend that has them.
var commonLogins = []string{
	"access_key", "access_token", "client_certificate", "credentials", "password", "secret_id", "secret_key", "security_token", "token", "username",
}

// backendLogins lists, by backend, the login settings besides commonLogins. Any setting that is not listed is part of
// the bound address.
var backendLogins = map[string][]string{
	"azurerm": {
		"ado_pipeline_service_connection_id", "ado_service_connection_id", "client_certificate_password", "client_certificate_path",
		"client_id", "client_id_file_path", "client_secret", "client_secret_file_path", "msi_endpoint",
		"oidc_request_token", "oidc_request_url", "oidc_token", "oidc_token_file_path", "sas_token",
		"use_aks_workload_identity", "use_azuread_auth", "use_cli", "use_msi", "use_oidc",
		// These only serve to look up the access key; a storage account's name is unique in its Azure cloud.
		"resource_group_name", "subscription_id", "tenant_id",
	},
	"consul": {"ca_file", "cert_file", "http_auth", "key_file"},
	"gcs":    {"impersonate_service_account", "impersonate_service_account_delegates"},
	"http":   {"client_certificate_pem", "client_private_key_pem", "headers"},
	"kubernetes": {
		"client_key", "cluster_ca_certificate", "config_context_auth_info", "exec",
		"config_context", "config_context_cluster", "config_path", "config_paths", "host", "in_cluster_config", "load_config_file",
	},
	"s3": {
		"assume_role", "assume_role_with_web_identity", "external_id", "profile", "role_arn", "session_name",
		"shared_config_files", "shared_credentials_file", "shared_credentials_files",
	},
}

// boundVariables lists environment variables of backends, in addition to [attributeVariables]. They do not distinguish
// two states, but must not change between a plan and its apply.
var boundVariables = map[string]map[string][]string{
	"cloud": {"project": {"TF_CLOUD_PROJECT"}},
	"http":  {"lock_address": {"TF_HTTP_LOCK_ADDRESS"}, "unlock_address": {"TF_HTTP_UNLOCK_ADDRESS"}},
	"s3":    {"dynamodb_endpoint": {"AWS_ENDPOINT_URL_DYNAMODB"}},
}

// BoundAddress returns the type and the settings of a backend, completed from the environment and without
// logins. Some may be secrets. For the kubernetes backend, the caller adds the cluster, which a file names.
func BoundAddress(backend string, config map[string]any, getenv func(string) string) map[string]string {
	address := map[string]string{"type": backend}
	for name, value := range config {
		address[name] = formatSetting(value)
	}
	for _, attributes := range []map[string][]string{attributeVariables[backend], boundVariables[backend]} {
		for name, variables := range attributes {
			name = strings.TrimPrefix(name, ":")
			for _, variable := range variables {
				address[name] = cmp.Or(address[name], getenv(variable))
			}
		}
	}

	switch backend {
	case "azurerm":
		address["environment"] = strings.ToLower(cmp.Or(address["environment"], "public"))
	case "consul":
		address["address"] = customEndpoint(cmp.Or(address["address"], "127.0.0.1:8500"))
	case "http":
		for _, name := range []string{"address", "lock_address", "unlock_address"} {
			address[name] = sanitizeURL(withoutSignature(address[name]))
		}
	case "kubernetes":
		address["namespace"] = cmp.Or(address["namespace"], "default")
	case "pg":
		expandConnection(address)
	}

	maps.DeleteFunc(address, func(name, text string) bool {
		return text == "" || slices.Contains(commonLogins, name) || slices.Contains(backendLogins[backend], name)
	})
	return address
}

// formatSetting returns a decoded JSON value as text, and "" for null.
func formatSetting(value any) string {
	if text, isText := value.(string); isText || value == nil {
		return text
	}
	text, _ := json.Marshal(value) // decoded JSON always encodes
	return string(text)
}

// withoutSignature removes the query of a URL if that is a SAS token.
func withoutSignature(address string) string {
	base, query, _ := strings.Cut(address, "?")
	if values, _ := url.ParseQuery(query); values.Has("sig") && values.Has("sv") {
		return base
	}
	return address
}

// expandConnection replaces conn_str with its server and database. A string that cannot be parsed stays whole.
func expandConnection(address map[string]string) {
	fields, query := parseConnection(address["conn_str"])
	if len(fields) > 0 {
		delete(address, "conn_str")
	}
	for _, name := range connectionParts {
		address[name] = cmp.Or(query.Get(name), fields[name], address[name])
	}

	address["port"] = cmp.Or(address["port"], "5432")
	address["database"] = cmp.Or(address["dbname"], address["user"])
	delete(address, "dbname")
	delete(address, "user")
}
