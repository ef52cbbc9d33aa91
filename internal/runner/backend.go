package runner

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/rootmodule"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/runner/hashing"
)

// steering lists the variables that can change a backend's state location regardless of its
// settings; a name that ends in * is a prefix. Credentials are not among them: the two jobs of a
// pipeline have different ones.
var steering = []string{
	"TF_HTTP_ADDRESS", "TF_HTTP_LOCK_ADDRESS", "TF_HTTP_UNLOCK_ADDRESS", "TF_CLOUD_*",
	"AWS_PROFILE", "AWS_REGION", "AWS_DEFAULT_REGION", "AWS_ENDPOINT_URL*",
	"PG_CONN_STR", "PG_SCHEMA_NAME", "PGHOST", "PGHOSTADDR", "PGPORT", "PGDATABASE", "PGSERVICE", "CONSUL_HTTP_ADDR",
	"ARM_SUBSCRIPTION_ID", "ARM_TENANT_ID", "ARM_ENVIRONMENT",
	"KUBE_HOST", "KUBE_CTX", "KUBE_CTX_CLUSTER", "KUBE_NAMESPACE", "KUBE_CONFIG_PATH", "KUBE_CONFIG_PATHS",
}

// credentials are backend settings that vary between jobs and do not affect the state's location.
var credentials = []string{
	"username", "password", "token", "access_key", "secret_key", "access_token", "client_secret", "sas_token",
	"oidc_token", "oidc_request_token", "credentials", "secret_id", "security_token",
	"headers", "client_certificate_pem", "client_private_key_pem",
}

// backendDigest returns [api.Binding.Backend], which only the plans of earlier releases are compared by.
// It and the two lists above must therefore stay as they are; see [Stack.hashAddress].
func (s *Stack) backendDigest(b api.Binding) (string, error) {
	kind, config, err := s.recordedBackend()
	if err != nil {
		return "", err
	}
	for _, name := range credentials {
		delete(config, name)
	}
	settings, err := json.Marshal(config) // sorted by key
	if err != nil {
		return "", problem.New(api.Internal, "cannot encode the backend settings: %w", err)
	}
	h := sha256.New()
	fmt.Fprintf(h, "assize.backend/v1\n%q\n%q %q\n", b.Salt, kind, settings)
	vars := s.asPlanned(b).Matching(steersBackend)
	for _, name := range slices.Sorted(maps.Keys(vars)) {
		if vars[name] != "" { // empty is unset, to every backend
			fmt.Fprintf(h, "%q=%q\n", name, vars[name])
		}
	}
	return hashing.Format(h), nil
}

func (s *Stack) recordedBackend() (kind string, config map[string]any, err error) {
	var record struct {
		Backend *struct {
			Type   string
			Config map[string]any
		}
	}
	data, err := os.ReadFile(filepath.Join(s.Session.DataDir(), "terraform.tfstate"))
	if errors.Is(err, fs.ErrNotExist) {
		return "local", nil, nil
	}
	if err == nil {
		err = json.Unmarshal(data, &record)
	}
	if err != nil { // the content may be a secret
		return "", nil, problem.New(api.Unavailable, "the backend configuration in %s cannot be read", s.Session.DataDir()).
			WithHint("%s init -reconfigure", s.Session.UserCommand())
	}
	if record.Backend == nil {
		return "local", nil, nil
	}
	return record.Backend.Type, record.Backend.Config, nil
}

// defaultLocalRecord is the backend record of an empty backend "local" block. init corrects the hash.
const defaultLocalRecord = `{"version": 3, "backend": {"type": "local", "config": {"path": null, "workspace_dir": null}, "hash": 0}}`

// recordLocalBackend tells a first init that existing local workspaces already belong to the
// module's empty backend "local" block. Otherwise the tool asks to migrate them onto themselves,
// which would stop every instance that is added later, because each has its own data directory.
func (s *Stack) recordLocalBackend() error {
	record := filepath.Join(s.Session.DataDir(), "terraform.tfstate")
	if disk.Exists(record) || !disk.Exists(filepath.Join(s.Session.Dir, "terraform.tfstate.d")) {
		return nil
	}
	if !rootmodule.HasEmptyLocalBackend(os.DirFS(s.Session.Dir), s.Session.Tool.Name) {
		return nil
	}
	if err := os.MkdirAll(s.Session.DataDir(), 0o755); err != nil {
		return disk.WriteError(s.Session.DataDir(), err)
	}
	return disk.WriteFile(record, []byte(defaultLocalRecord))
}

// UnlockCommand returns the shell command that releases a lock of this instance's state.
// id is "" if it is not known. The result is "" for a local state, whose lock ends with its holder.
func (s *Stack) UnlockCommand(id string) string {
	if kind, _, _ := s.recordedBackend(); kind == "local" {
		return ""
	}
	return s.Session.CommandWithDirs() + " force-unlock " + cmp.Or(id, "LOCK_ID")
}

// checkStateIsDurable refuses to keep the state of a specification in its private directory, which may be
// removed at any time (docs/guides/spec.md#backend). It checks the backend record, so it covers a
// location set in the specification, in the settings, or in a file that they name.
func (s *Stack) checkStateIsDurable() error {
	if !s.Specified() {
		return nil
	}
	kind, config, err := s.recordedBackend()
	if err != nil || kind != "local" {
		return err
	}
	private := filepath.Join(s.specified, disk.PrivateName)
	for _, name := range []string{"path", "workspace_dir"} {
		file, configured := config[name].(string)
		if !configured {
			continue
		}
		if !filepath.IsAbs(file) {
			file = filepath.Join(s.Session.Dir, file)
		}
		if below, err := filepath.Rel(private, file); err != nil || !filepath.IsLocal(below) {
			continue
		}
		shown, err := filepath.Rel(s.root, file)
		if err != nil {
			shown = file
		}
		return problem.New(api.Conflict, "%s: the state would be stored in %s, and that directory may be removed at any time", s.keyString(), filepath.ToSlash(shown)).
			WithHint("set another path in $settings.state or backend_config (../../ is the specification's directory), and move any existing state there")
	}
	return nil
}

func steersBackend(name string) bool { return matchesVariable(steering, name) }

// matchesVariable reports whether a name is listed. A pattern that ends in * is a prefix.
func matchesVariable(patterns []string, name string) bool {
	return slices.ContainsFunc(patterns, func(s string) bool {
		if prefix, ok := strings.CutSuffix(s, "*"); ok {
			return strings.HasPrefix(name, prefix)
		}
		return name == s
	})
}
