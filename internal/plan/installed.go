package plan

// Installed describes what init has installed for a plan on a server.
type Installed struct {
	// Providers are keyed by source, without the host of a public registry.
	Providers map[string]InstalledProvider `json:"providers,omitempty"`
	// Files has, for each downloaded package by module key, the digests of its files other than configuration and Markdown.
	Files map[string]map[string]string `json:"files,omitempty"`
}

// An InstalledProvider is the package of a provider that a plan has run.
type InstalledProvider struct {
	Version string `json:"version"`
	// Voucher says who stands for the package. It is "" if nobody does, as for a registry without signatures.
	Voucher Voucher `json:"voucher,omitempty"`
}

// A Voucher is the reason to trust a provider's package.
type Voucher string

// The vouchers.
const (
	ByLockFile  Voucher = "lock-file" // it matches an entry of the lock file that the pull request leaves alone
	BySignature Voucher = "signature" // the tool has downloaded it, and has verified the registry's signed checksum
	ByMirror    Voucher = "mirror"    // the tool has taken it from the operator's provider mirror
)
