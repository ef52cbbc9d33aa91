package v1

// Evidence is a DSSE envelope with an in-toto statement about a run.
type Evidence struct {
	PayloadType string              `json:"payloadType"`
	Payload     string              `json:"payload" doc:"the statement, in base64"`
	Signatures  []EvidenceSignature `json:"signatures"`
}

// An EvidenceSignature is a DSSE signature.
type EvidenceSignature struct {
	KeyID string `json:"keyid"`
	Sig   string `json:"sig" doc:"Ed25519 signature, in base64"`
}

// ShowEvidence requests the evidence for a run that has ended.
type ShowEvidence struct {
	Run string `path:"run" json:"-" doc:"id of the run"`
}

// Route returns the request's method and path.
func (ShowEvidence) Route() string { return "GET /v1/runs/{run}/evidence" }

// An EvidenceKey verifies a server's evidence.
type EvidenceKey struct {
	ID  string `json:"id" doc:"the keyid of its signatures"`
	PEM string `json:"pem" doc:"Ed25519 public key"`
}

// ShowEvidenceKey requests the server's public key.
type ShowEvidenceKey struct{}

// Route returns the request's method and path.
func (ShowEvidenceKey) Route() string { return "GET /v1/evidence-key" }
