package attempt

// The server relays the two requests of git fetch for a private module, so that no
// credential of the forge reaches a run (docs/concepts/execution.md#private-git-modules). The
// wildcard is OWNER/NAME. 404 means that the server does not relay that repository.
const (
	ModuleRefsRoute = "GET /runner/modules/{repository...}"
	ModulePackRoute = "POST /runner/modules/{repository...}"
)

// ModuleRequestMax limits the body of a request to ModulePackRoute, in bytes.
const ModuleRequestMax = 10 << 20
