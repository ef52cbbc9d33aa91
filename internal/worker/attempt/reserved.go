package attempt

import (
	"slices"
	"strings"
)

// IsReservedEnv reports whether an environment variable would change the tool's backend,
// providers or trust in the server.
func IsReservedEnv(name string) bool {
	return strings.HasPrefix(name, "TF_PLUGIN_CACHE_") || slices.Contains([]string{"HOME", "TMPDIR", "SSL_CERT_DIR", "LD_PRELOAD", "LD_AUDIT",
		"TERRAFORM_CONFIG", "TFE_RUN_ID", "TF_CLI_CONFIG_FILE", "TF_DATA_DIR", "TF_FORCE_LOCAL_BACKEND", "TF_REATTACH_PROVIDERS"}, name)
}

// SelectsWorkspace reports whether an environment variable chooses the state, which only a repository's stack may do.
func SelectsWorkspace(name string) bool {
	return name == "TF_WORKSPACE" || strings.HasPrefix(name, "TF_CLOUD_")
}
