package attempt

// The routes for provider packages, which an organisation stores once. {digest} is the
// lock file's h1 checksum in hexadecimal (docs/concepts/execution.md#providers).
const (
	// ProviderUseRoute keeps a stored package for the run. The response is 404 if the package is not stored.
	ProviderUseRoute      = "POST /runner/providers/{digest}"
	ProviderUploadRoute   = "PUT /runner/providers/{digest}"
	ProviderDownloadRoute = "GET /runner/providers/{digest}"
	// ProviderHandOverRoute sends a ProviderPlace instead of uploading the package. The response is 404 if the server cannot
	// take the package from there.
	ProviderHandOverRoute = "POST /runner/handovers/{digest}"
)

// A ProviderPlace says where a sandbox has an unpacked provider, so that a server on the same machine can copy the
// package itself. At most one field is set. Neither is needed for a package in the shared cache.
type ProviderPlace struct {
	Work   string `json:"work,omitempty"`   // a directory below the sandbox's working directory
	Mirror string `json:"mirror,omitempty"` // a directory below the operator's provider mirror
}

// The routes for the stored schemas of provider packages.
const (
	SchemaUploadRoute   = "PUT /runner/schemas/{digest}" // only for the provider that Manifest.Extract names
	SchemaDownloadRoute = "GET /runner/schemas/{digest}" // 404 if the schema is not stored
)

// Limits on providers.
const (
	ProviderMax  = 4 << 30  // bytes in a package, unpacked
	ProvidersMax = 100      // per run
	SchemaMax    = 32 << 20 // bytes in a schema, compressed
)
