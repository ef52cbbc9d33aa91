package scan

import (
	"cmp"
	"fmt"
	"maps"
	"net/url"
	"path"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/repo/scan/partial"
	"github.com/assize-iac/assize/internal/support/lazy"
)

// This file completes a location with the environment, and tells apart the services that can
// hold states with the same ID (docs/concepts/scan.md#state-addresses).

// attributeVariables lists, by backend, the variables that supply an unset attribute. The first
// one that is set counts. Names with a colon are no attributes: only the backend's client reads them.
var attributeVariables = map[string]map[string][]string{
	"azurerm": {"environment": {"ARM_ENVIRONMENT"}, "metadata_host": {"ARM_METADATA_HOSTNAME", "ARM_METADATA_HOST"}},
	"cloud":   {"hostname": {"TF_CLOUD_HOSTNAME"}, "organization": {"TF_CLOUD_ORGANIZATION"}},
	"consul":  {"address": {"CONSUL_HTTP_ADDR"}, ":namespace": {"CONSUL_NAMESPACE"}, ":partition": {"CONSUL_PARTITION"}},
	"gcs":     {"storage_custom_endpoint": {"GOOGLE_BACKEND_STORAGE_CUSTOM_ENDPOINT", "GOOGLE_STORAGE_CUSTOM_ENDPOINT"}},
	"http":    {"address": {"TF_HTTP_ADDRESS"}},
	"kubernetes": {
		"namespace": {"KUBE_NAMESPACE"}, "host": {"KUBE_HOST"}, "config_context": {"KUBE_CTX"},
		"config_context_cluster": {"KUBE_CTX_CLUSTER"}, "config_path": {"KUBE_CONFIG_PATH"}, "config_paths": {"KUBE_CONFIG_PATHS"},
	},
	"pg": {
		"conn_str": {"PG_CONN_STR"}, "schema_name": {"PG_SCHEMA_NAME"}, "table_name": {"PG_TABLE_NAME"},
		":host": {"PGHOST"}, ":hostaddr": {"PGHOSTADDR"}, ":port": {"PGPORT"}, ":dbname": {"PGDATABASE"}, ":user": {"PGUSER"}, ":service": {"PGSERVICE"},
	},
	"s3":        {"endpoint": {"AWS_ENDPOINT_URL_S3", "AWS_S3_ENDPOINT", "AWS_ENDPOINT_URL"}, "region": {"AWS_REGION", "AWS_DEFAULT_REGION"}},
	tfeProvider: {"hostname": {"TFE_HOSTNAME"}, "organization": {"TFE_ORGANIZATION"}},
}

// tfeProvider takes the place of the backend type for a workspace that is named through the tfe provider.
const tfeProvider = "provider.tfe"

// storeAttributes select the service that holds a state, and are not part of its ID.
var storeAttributes = []string{
	"config_context_cluster", "config_path", "config_paths", "endpoint", "endpoints", "environment", "metadata_host",
	"region", "storage_custom_endpoint",
}

// locating lists all the backend attributes that locate a state.
var locating = slices.Concat(identifying, storeAttributes)

// AddressVariables returns the environment variables that can be part of a state's address.
func AddressVariables() (names []string) {
	for _, attributes := range attributeVariables {
		for _, variables := range attributes {
			names = append(names, variables...)
		}
	}
	return names
}

func (p location) clone() location {
	p.values, p.unknown = maps.Clone(p.values), maps.Clone(p.unknown)
	return p
}

// attributeText returns a backend attribute's value, with [partial.Hole] for each unknown part.
func (p location) attributeText(name string) string {
	return p.values[name] + strings.Join(p.unknown[name], partial.Hole)
}

// withEnvironment returns p with its unset attributes taken from environment variables. getenv may be nil, and may
// return text with unknown parts ([partial.Hole]).
func (p location) withEnvironment(getenv func(string) string) location {
	if getenv == nil || attributeVariables[p.backend] == nil {
		return p
	}

	p = p.clone()
	for name, variables := range attributeVariables[p.backend] {
		for _, variable := range variables {
			if text := getenv(variable); text != "" && p.attributeText(name) == "" {
				p.setAttribute(name, text, !strings.Contains(text, partial.Hole))
			}
		}
	}
	if p.kind == "pg" {
		p.completeConnection()
	}
	return p
}

// connectionParts are the fields of a connection string that select a database.
var connectionParts = []string{"host", "hostaddr", "port", "dbname", "user", "service"}

// completeConnection merges a connection string with the variables of the PostgreSQL client.
func (p location) completeConnection() {
	fields, query := parseConnection(p.values["conn_str"])
	for _, name := range connectionParts {
		if text := cmp.Or(query.Get(name), fields[name]); text != "" {
			p.setAttribute(":"+name, text, true)
		}
	}
}

var connectionField = lazy.Regexp(`(\w+)\s*=\s*('(?:\\.|[^'\\])*'|(?:\\.|\S)*)`)

// parseConnection reads a PostgreSQL connection string in either of its forms.
func parseConnection(conn string) (fields map[string]string, query url.Values) {
	if u, err := url.Parse(conn); err == nil && strings.Contains(conn, "://") {
		// an "@" after the host means that part of an unescaped password was parsed as the host
		if strings.Contains(u.Path+u.Fragment, "@") {
			return nil, nil
		}
		return map[string]string{"host": u.Hostname(), "port": u.Port(), "dbname": strings.Trim(u.Path, "/"), "user": u.User.Username()}, u.Query()
	}

	fields = map[string]string{}
	for _, match := range connectionField().FindAllStringSubmatch(conn, -1) {
		fields[match[1]] = strings.Trim(match[2], "'")
	}
	return fields, nil
}

// databaseAddress returns the host and name of the pg backend's database, without credentials.
func (i *identity) databaseAddress() string {
	fields, _ := parseConnection(i.valueOr("conn_str", ""))
	return i.valueOr(":host", fields["host"]) + ":" + i.valueOr(":port", cmp.Or(fields["port"], "5432")) + "/" + i.valueOr(":dbname", fields["dbname"])
}

// storeParts returns the backend settings that select the service which holds the state, such as a custom S3 endpoint.
// All are "" if the backend uses its default service.
func (p location) storeParts(dir string) []string {
	text := p.attributeText
	switch p.kind {
	case "s3":
		endpoint := customEndpoint(cmp.Or(text("endpoints.s3"), text("endpoint")))
		return []string{cmp.Or(endpoint, awsPartition().FindString(text("region")))}
	case "gcs":
		return []string{customEndpoint(text("storage_custom_endpoint"))}
	case "azurerm":
		return []string{strings.TrimPrefix(strings.ToLower(text("environment")), "public"), text("metadata_host")}
	case "consul":
		return []string{text(":namespace"), text(":partition")}
	case "pg":
		if text(":dbname") == "" { // the database is named after the user
			return []string{text(":hostaddr"), text(":service"), text(":user")}
		}
		return []string{text(":hostaddr"), text(":service")}
	case "kubernetes":
		if text("host") != "" {
			return []string{customEndpoint(text("host"))}
		}
		file := cmp.Or(text("config_path"), text("config_paths"))
		if file != "" && !path.IsAbs(file) && !strings.HasPrefix(file, "~") {
			file = path.Join(dir, file)
		}
		return []string{file, text("config_context_cluster")}
	}
	return nil
}

var (
	// awsPartition matches the regions whose bucket names are separate from the commercial ones.
	awsPartition = lazy.Regexp(`^(cn|us-gov|(us|eu)-iso[a-z]?|eusc)-`)
	// vendorEndpoint matches the regional and private addresses of the vendors' own services.
	vendorEndpoint = lazy.Regexp(`^(([^/]*\.)?s3[.-]([^/]*\.)?amazonaws\.com(\.cn)?|[^/]*\.googleapis\.com)(/|$)`)
)

// customEndpoint returns an endpoint in a comparable form, or "" if it leads to S3 or GCS itself.
func customEndpoint(text string) string {
	text = strings.ToLower(sanitizeURL(text))
	if _, rest, hasScheme := strings.Cut(text, "://"); hasScheme {
		text = rest
	}
	text = strings.TrimSuffix(strings.TrimRight(text, "/"), ":443")
	if vendorEndpoint().MatchString(text) {
		return ""
	}
	return text
}

// storeDigest returns a value for [stack.State.Store], which identifies the service that holds a state.
func storeDigest(parts ...string) string {
	if strings.Join(parts, "") == "" {
		return ""
	}
	return shortDigest(fmt.Sprintf("%q", parts))
}

// lacksService reports whether the backend's known settings leave it open which database, cluster or endpoint holds the
// state.
func (p location) lacksService(dir string) bool {
	text, store := p.attributeText, strings.Join(p.storeParts(dir), "")
	switch p.kind {
	case "pg":
		return text("conn_str")+text(":host")+text(":service") == ""
	case "consul":
		return text("address") == ""
	case "kubernetes":
		return text("config_context")+store == ""
	}
	return strings.Contains(store, partial.Hole)
}
