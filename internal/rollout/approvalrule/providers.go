package approvalrule

import (
	"maps"
	"path"
	"slices"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// This file handles updates of providers (docs/reference/approval-rules.md#providers).

// A ProviderUpdate is a changed constraint or lock file entry of a provider whose source stays the same.
type ProviderUpdate struct {
	Source string `json:"source"` // as in [tfconfig.ShortProviderSource]
	File   string `json:"file,omitempty"`
	Step   Step   `json:"step,omitempty"`
	// NewPackage means that the lock file now accepts other packages.
	NewPackage bool `json:"new_package,omitempty"`
}

func isLockFile(name string) bool { return path.Base(name) == tfconfig.LockFileName }

// readLockFile returns the updates in a lock file. It must name the same providers as before.
func readLockFile(f File) (updates []ProviderUpdate, obstacle string) {
	old, oldValid := indexLockFile(f.Before)
	now, nowValid := indexLockFile(f.After)
	switch {
	case f.Before == nil || f.After == nil:
		return nil, "the pull request adds or removes " + f.Name
	case !oldValid || !nowValid:
		return nil, f.Name + " has content that the tools never write"
	case !slices.Equal(slices.Sorted(maps.Keys(old)), slices.Sorted(maps.Keys(now))):
		return nil, "the pull request adds a provider to " + f.Name + ", or removes one"
	}
	for _, address := range slices.Sorted(maps.Keys(now)) {
		if was, is := old[address], now[address]; was.Text != is.Text {
			step := measureStep(was.Version, is.Version)
			updates = append(updates, ProviderUpdate{Source: tfconfig.ShortProviderSource(address), File: f.Name, Step: step, NewPackage: !was.SelectsSame(is)})
		}
	}
	if len(updates) == 0 {
		return nil, "the pull request changes " + f.Name + ", but updates no provider"
	}
	return updates, ""
}

func indexLockFile(text []byte) (_ map[string]tfconfig.LockedProvider, valid bool) {
	lock, err := tfconfig.ParseLock(text)
	byAddress := map[string]tfconfig.LockedProvider{}
	for _, p := range lock.Providers {
		byAddress[p.Address] = p
	}
	return byAddress, err == nil && !lock.Partial && len(byAddress) == len(lock.Providers)
}

// readConstraints returns the updates in a file whose required_providers differs, or nil if more than versions differ there.
func readConstraints(f File) (updates []ProviderUpdate) {
	for _, e := range tfconfig.DiffConstraints(f.Name, f.Before, f.After) {
		updates = append(updates, ProviderUpdate{Source: e.Source, File: f.Name, Step: measureStep(e.Before, e.After)})
	}
	return updates
}

// findUnverified names an updated provider whose package has nothing to vouch for it, or returns "". A lock file that
// the pull request has written proves nothing, because it can name the checksum of any package that the server stores.
func findUnverified(installed *plan.Installed, updates []ProviderUpdate) string {
	for _, u := range updates {
		if installed == nil {
			return "the plan does not record which package of the provider " + u.Source + " it has run"
		}
		p, isUsed := installed.Providers[u.Source]
		if isUsed && (p.Voucher == "" || (p.Voucher == plan.ByLockFile && u.NewPackage)) {
			return "the package of the provider " + u.Source + " was not verified against a signed checksum of its registry"
		}
	}
	return ""
}

// findProviderExcess says how one of the updates exceeds a rule, or returns "".
func findProviderExcess(rule settings.ApprovalRule, updates []ProviderUpdate) string {
	for _, u := range updates {
		if !matchesAny(rule.Providers, u.Source) {
			return "the provider " + u.Source + " is updated, and is not one of the rule's providers"
		}
		if excess := findStepExcess(rule, u.Step); excess != "" {
			return "the update of the provider " + u.Source + " " + excess
		}
	}
	return ""
}
