package attempt

import "time"

// CredentialsRoute returns the attempt's [Credential] list. Until the server has granted the apply, an apply attempt gets
// the plan's identities, so it asks again after the grant (docs/reference/cloud-credentials.md#phases).
const CredentialsRoute = "POST /runner/credentials"

// A CredentialsRequest is the body of [CredentialsRoute].
type CredentialsRequest struct {
	Vault bool `json:"vault,omitempty"` // the runner can log in to Vault
}

// A Credential is a workload identity token and the cloud identity that it can assume.
type Credential struct {
	Cloud    string `json:"cloud"`    // "" for a generic token (TFC_WORKLOAD_IDENTITY_TOKEN)
	Alias    string `json:"alias"`    // "" for the default provider configuration
	Identity string `json:"identity"` // role ARN, client ID, service account email or Vault role
	Token    string `json:"token"`    // "" if a speculative run has no identity

	Tenant string       `json:"tenant,omitempty"` // set only for Azure
	Vault  *VaultServer `json:"vault,omitempty"`  // set only for Vault

	// The remaining fields are set only for Google Cloud.
	Provider         string `json:"provider,omitempty"` // the audience of the token exchange
	TokenURL         string `json:"token_url,omitempty"`
	ImpersonationURL string `json:"impersonation_url,omitempty"`
}

// A VaultServer says where a runner logs in to Vault.
type VaultServer struct {
	Address   string        `json:"address"`
	Namespace string        `json:"namespace,omitempty"`
	AuthPath  string        `json:"auth_path"`    // the mount of the JWT auth method
	CA        string        `json:"ca,omitempty"` // in PEM
	Timeout   time.Duration `json:"timeout"`      // of one request
}
