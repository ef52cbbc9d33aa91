package tfc

import (
	"net/http"
	"slices"
)

// Response header values that clients check. tfeVersion must look like a version of Terraform Enterprise; without it, a
// client that streams structured output shows no plan at all.
const (
	apiVersion = "2.6"
	tfeVersion = "v202501-1"
)

// snapshotSeconds is how often a client with a cloud block should write state during an apply,
// matching the clients' interval for other backends. Without it, such a client writes only at the
// end (docs/reference/state.md#versions).
const snapshotSeconds = "20"

// allRoutes returns all routes of the protocol.
func allRoutes() []route {
	return slices.Concat(
		[]route{
			{pattern: "GET /api/v2/ping", do: handlePing, open: true},
			{pattern: "GET /.well-known/terraform.json", do: handleDiscovery, open: true},
		},
		organisationRoutes(),
		projectRoutes(),
		workspaceRoutes(),
		tagRoutes(),
		consumerRoutes(),
		lockRoutes(),
		stateVersions(),
		outputRoutes(),
		resourceRoutes(),
		userRoutes(),
		teamRoutes(),
		memberRoutes(),
		membershipRoutes(),
		teamAccesses(),
		teamProjectAccesses(),
		tokenRoutes(),
		variableRoutes(),
		variableSets(),
		sshKeys(),
		runRoutes(), runLists(), runPhases(), runLogs(), runEvents(),
		runTriggers(),
		agentPools(),
		agentTokens(),
		configurationRoutes(),
		policyRoutes(), policySets(), policySetParameters(), policySetVersions(),
		vcsRoutes(), unsupportedCommands(),
		oauthClients(), notificationRoutes(),
		moduleRoutes(), moduleVersions(), registryRoutes(), objectRoutes(),
	)
}

func handlePing(*request) (apiResponse, error) { return noContent(), nil }

// handleDiscovery serves service discovery. Clients resolve the paths against the URL they used.
func handleDiscovery(r *request) (apiResponse, error) {
	base := r.apiBase()
	return apiResponse{stream: func(w http.ResponseWriter) error {
		w.Header().Set("Content-Type", "application/json")
		_, err := w.Write([]byte(`{"tfe.v2": "` + base + `", "tfe.v2.1": "` + base + `", "tfe.v2.2": "` + base + `", "state.v2": "` + base + `", ` +
			`"modules.v1": "` + modulesPath + `", "login.v1": {"client": "tofu", "grant_types": ["authz_code"], "authz": "/oauth/authorize", "token": "/oauth/token", "ports": [10000, 10010]}}` + "\n"))
		return err
	}}, nil
}
