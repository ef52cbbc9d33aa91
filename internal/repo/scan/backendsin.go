package scan

import (
	"io/fs"
	"maps"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/state/statemove"
)

// accessAttributes do not locate a state, but reaching it may need them. None is a secret.
var accessAttributes = []string{
	"dynamodb_table", "encrypt", "force_path_style", "kms_key_id", "lock_address", "lock_method", "profile", "resource_group_name",
	"skip_credentials_validation", "skip_region_validation", "skip_requesting_account_id", "skip_s3_checksum", "subscription_id",
	"unlock_address", "unlock_method", "update_method", "use_azuread_auth", "use_lockfile", "use_path_style",
}

// backendAttributes lists all the backend attributes that the scan reads.
var backendAttributes = slices.Concat(locating, accessAttributes)

// BackendsIn returns the backends of a directory's stacks, as the files and the environment give them.
func BackendsIn(files fs.FS, o Options, dir string) (map[stack.Key]statemove.Backend, error) {
	o.backends = map[stack.Key]statemove.Backend{}
	stacks, _, err := StacksIn(files, o, []string{dir})
	backends := map[stack.Key]statemove.Backend{}
	for _, s := range stacks {
		b := o.backends[s.Key]
		b.ID = s.State.ID
		backends[s.Key] = b
	}
	return backends, err
}

// describeBackend returns the settings that lead to a state from another backend of the same type.
func (p location) describeBackend(t target) statemove.Backend {
	settings := map[string]string{}
	for name, text := range p.values {
		if outer, _, _ := strings.Cut(name, "."); slices.Contains(backendAttributes, outer) {
			settings[name] = text
		}
	}
	complete := p.withEnvironment(t.getenv)
	for _, name := range slices.Concat(identifying, []string{"lock_address", "unlock_address", "workspaces.name", "workspaces.prefix"}) {
		settings[name] = complete.values[name]
	}

	mayHoldLogin := func(name, text string) bool {
		return name == "conn_str" || strings.Contains(text, "://") && sanitizeURL(text) != text
	}
	maps.DeleteFunc(settings, mayHoldLogin)
	return statemove.Backend{Type: p.backend, Workspace: t.Workspace, Settings: settings}
}
