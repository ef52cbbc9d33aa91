package workdir

import (
	"cmp"
	"net/url"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A ServerStack names a stack on an Assize server.
type ServerStack struct{ Host, Organisation, Name string }

// ServerStack returns the server stack that holds a workspace's state, according to the
// initialised backend.
func (w *Dir) ServerStack(workspace string) (ServerStack, error) {
	kind, config, err := w.Backend()
	if err != nil {
		return ServerStack{}, err
	}
	text := func(object map[string]any, key string) string { value, _ := object[key].(string); return value }
	getenv := w.Tool().Getenv
	workspaces, _ := config["workspaces"].(map[string]any)
	found := ServerStack{text(config, "hostname"), text(config, "organization"), cmp.Or(text(workspaces, "name"), text(workspaces, "prefix")+workspace)}
	switch kind {
	case "cloud":
		found.Host = cmp.Or(found.Host, getenv("TF_CLOUD_HOSTNAME"))
		found.Organisation = cmp.Or(found.Organisation, getenv("TF_CLOUD_ORGANIZATION"))
	case "http":
		if address, err := url.Parse(cmp.Or(text(config, "address"), getenv("TF_HTTP_ADDRESS"))); err == nil {
			if parts := strings.Split(address.Path, "/"); len(parts) == 4 && parts[1] == "state" {
				found = ServerStack{address.Host, parts[2], parts[3]}
			}
		}
	}
	if found.Host == "" || found.Organisation == "" {
		return ServerStack{}, problem.New(api.Invalid, "the %s backend of this stack does not name an Assize server", kind).
			WithHint("omit --reserve, or store the state on a server; see docs/reference/state.md#reservations")
	}
	return found, nil
}
