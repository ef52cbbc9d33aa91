package providerrpc

import (
	"encoding/json"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Variable is the environment variable that tells the tools which providers are already running.
const Variable = "TF_REATTACH_PROVIDERS"

// An Endpoint is a running provider.
type Endpoint struct {
	Socket   string
	Protocol int // 5 or 6
	PID      int
}

// Reattach returns the environment entry that adds endpoints, by provider address, to
// the current value of [Variable].
func Reattach(current string, endpoints map[string]Endpoint) (string, error) {
	providers := map[string]any{}
	if current != "" && (json.Unmarshal([]byte(current), &providers) != nil || providers == nil) {
		return "", problem.New(api.Invalid, "%s must be a JSON object of providers", Variable).WithHint("unset %s", Variable)
	}
	for address, e := range endpoints {
		providers[address] = map[string]any{
			// Unless the key Test is true, the tool kills the provider's process whenever it closes a provider.
			"Protocol": "grpc", "ProtocolVersion": e.Protocol, "Pid": e.PID, "Test": true,
			"Addr": map[string]string{"Network": "unix", "String": e.Socket},
		}
	}
	text, err := json.Marshal(providers)
	return Variable + "=" + string(text), err
}
