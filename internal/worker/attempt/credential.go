package attempt

// CredentialsRoute returns the attempt's [Credential] list. Until the server has granted the apply, an apply attempt gets
// the plan's identities, so it asks again after the grant (docs/reference/cloud-credentials.md#phases).
const CredentialsRoute = "POST /runner/credentials"

// A Credential is a workload identity token and the cloud identity that it can assume.
type Credential struct {
	Cloud    string `json:"cloud"`    // "" for a generic token (TFC_WORKLOAD_IDENTITY_TOKEN)
	Alias    string `json:"alias"`    // "" for the default provider configuration
	Identity string `json:"identity"` // role ARN, client ID or service account email
	Token    string `json:"token"`    // "" if a speculative run has no identity

	Tenant string `json:"tenant,omitempty"` // set only for Azure

	// The remaining fields are set only for Google Cloud.
	Provider         string `json:"provider,omitempty"` // the audience of the token exchange
	TokenURL         string `json:"token_url,omitempty"`
	ImpersonationURL string `json:"impersonation_url,omitempty"`
}
