package api

// BundleFormat is the version of the bundles that `assize policy build` writes.
const BundleFormat = "assize.policy.bundle/v1"

// A BundleManifest is the .manifest file of a bundle (docs/reference/bundle.md): OPA's fields plus
// Assize's metadata.
type BundleManifest struct {
	Revision         string         `json:"revision"`                     // the policy's digest
	Roots            []string       `json:"roots,omitempty"`              // Rego only: the paths below data that the bundle fills
	RegoVersion      *int           `json:"rego_version,omitempty"`       // Rego only: always 1
	FileRegoVersions map[string]int `json:"file_rego_versions,omitempty"` // Rego only: 0 for each file in v0; the keys are globs
	Metadata         BundleMetadata `json:"metadata"`
}

// BundleMetadata is the extension point of OPA's manifest format.
type BundleMetadata struct {
	Assize BundleFacts `json:"assize"`
}

// BundleFacts describe a bundle's policy and the check that it passed at build time.
type BundleFacts struct {
	Format       string         `json:"format"` // assize.policy.bundle/v1
	Language     Language       `json:"language"`
	Policy       string         `json:"policy"`                 // the policy's digest, as in a verdict
	Evaluator    string         `json:"evaluator"`              // name and version of the engine that checked it
	Capabilities string         `json:"capabilities,omitempty"` // Rego only: digest of the built-ins that policies may call
	Options      *BundleOptions `json:"options,omitempty"`      // Rego only; left out when every option is the default
	Files        []BundleFile   `json:"files"`                  // everything in the bundle but .manifest, sorted by path
}

// BundleOptions configure the evaluation of a bundle's Rego.
type BundleOptions struct {
	Namespaces    []string `json:"namespaces,omitempty"` // left out for main
	AllNamespaces bool     `json:"all_namespaces,omitempty"`
	InputShape    string   `json:"input_shape,omitempty"` // left out for root; else plan, tfplan or terraform
	Contract      string   `json:"contract,omitempty"`    // decision contract; omitted to use the policy's declaration
}

// A BundleFile is one file of a bundle.
type BundleFile struct {
	Path   string `json:"path"`           // in the bundle
	Name   string `json:"name,omitempty"` // original name of a --data file; omitted for other files
	Size   int    `json:"size"`           // in bytes
	Digest string `json:"digest"`
}

// A Bundle is the output of `assize policy inspect --format json`. A bundle built by OPA has no
// facts, so they are derived from its files, and evaluator and format are empty.
type Bundle struct {
	Path     string   `json:"path"`
	Size     int      `json:"size"`     // of the archive, in bytes
	Digest   string   `json:"digest"`   // of the archive's bytes, as sha256sum prints it
	Revision string   `json:"revision"` // from the manifest; for an Assize bundle, the policy's digest
	Roots    []string `json:"roots,omitempty"`
	BundleFacts

	Contract *Contract `json:"contract,omitempty"` // of a decision policy, as this version reads it
}
