// Package tofu finds and runs OpenTofu or Terraform, streams its output and forwards
// interrupts. Read-only commands end with this process. An apply does not, because
// killing it would lose the state of new resources (docs/concepts/warrant.md#interrupts).
package tofu

import (
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A Tool is a resolved program and its environment.
type Tool struct {
	Name string   // tofu or terraform
	Path string   // absolute
	Env  []string // as in exec.Cmd, nil stands for this process's environment

	Digests *Digests // caches the digests of programs that were hashed before; may be nil
}

// Find returns the program of the named tool. If name is "", it tries tofu and then terraform. The program comes from
// ASSIZE_TOFU_BIN or ASSIZE_TERRAFORM_BIN, or else from the PATH. It is an error if such a variable names no program.
func Find(name string, getenv func(string) string) (Tool, error) {
	names := []string{"tofu", "terraform"}
	switch name {
	case "":
	case "tofu", "terraform":
		names = []string{name}
	default:
		return Tool{}, problem.New(api.Invalid, "invalid %s %q: must be tofu or terraform", settingSource("tool", getenv), name)
	}
	for _, name := range names {
		variable := binVariable(name)
		bin := getenv(variable)
		path, err := lookPath(bin, name)
		if err == nil {
			return Tool{Name: name, Path: unwrapAction(name, path, getenv)}, nil
		}
		if bin != "" {
			return Tool{}, problem.New(api.NotFound, "%s names %s, which is not an executable file", variable, bin)
		}
	}
	return Tool{}, problem.New(api.NotFound, "no %s was found on the PATH", strings.Join(names, " or ")).
		WithHint("install OpenTofu or Terraform, or set ASSIZE_TOFU_BIN or ASSIZE_TERRAFORM_BIN to the program")
}

// unwrapAction returns the program behind the wrapper that the GitHub Actions setup-terraform and setup-opentofu install,
// or else path. That wrapper sets no variable, but hides exit code 2 and copies states and plans into the step's outputs.
func unwrapAction(name, path string, getenv func(string) string) string {
	if dir := getenv(strings.ToUpper(name) + "_CLI_PATH"); dir != "" && path == filepath.Join(dir, name) {
		if program, err := exec.LookPath(path + "-bin"); err == nil {
			return program
		}
	}
	return path
}

// settingSource names the source of a choice: the settings key, or its environment variable if that is set.
func settingSource(key string, getenv func(string) string) string {
	if variable := "ASSIZE_" + strings.ToUpper(key); getenv(variable) != "" {
		return variable
	}
	return key
}

// binVariable returns the name of the variable that sets a tool's executable.
func binVariable(name string) string { return "ASSIZE_" + strings.ToUpper(name) + "_BIN" }

func lookPath(bin, name string) (string, error) {
	if bin != "" {
		name = bin
	}
	path, err := exec.LookPath(name)
	if err != nil {
		return "", err
	}
	return filepath.Abs(path) // the path must be absolute, because the tool runs in another directory
}

// Digest returns the digest of the program's file.
func (t Tool) Digest() (string, error) {
	f, err := os.Open(t.Path)
	if err != nil {
		return "", problem.New(api.Unavailable, "%s cannot be read: %w", t.Path, err)
	}
	defer f.Close()
	digest, err := t.Digests.digestOf(f)
	if err != nil {
		return "", problem.New(api.Unavailable, "%s cannot be read: %w", t.Path, err)
	}
	return digest, nil
}

// Show returns a saved plan as JSON, with secrets in clear text. The tool's diagnostics go to stderr, without
// colours if plain is set.
func (t Tool) Show(ctx context.Context, dir, planFile string, stderr io.Writer, plain bool, variables ...string) ([]byte, error) {
	path := planFile
	if !filepath.IsAbs(path) {
		path = filepath.Join(dir, path)
	}
	info, err := os.Stat(path)
	if errors.Is(err, os.ErrNotExist) {
		return nil, problem.New(api.NotFound, "%s does not exist", planFile).WithHint("%s plan -out=%s", t.Name, planFile)
	}
	if err == nil && info.IsDir() {
		return nil, problem.New(api.Invalid, "%s is a directory, not a plan", planFile).
			WithHint("name the file that `%s plan -out=FILE` wrote", t.Name)
	}
	s := NewSession(Config{Tool: t, Dir: dir, Variables: variables, Console: Console{Out: io.Discard, Err: stderr, Plain: plain}})
	raw, err := s.Show(ctx, planFile)
	if err == nil || errors.Is(err, ErrInterrupted) {
		return raw, err
	}
	hint := "name the file that `" + t.Name + " plan -out=FILE` wrote, in the directory where it ran"
	// Advise running init if there is no data directory, which holds the providers that are needed to show a plan.
	if !pathExists(s.DataDir()) {
		hint = "run `" + t.Name + " init` in the directory of the configuration, and this command there"
	}
	return nil, &problem.Error{Code: problem.Code(err), Message: planFile + " cannot be shown: " + err.Error(), Hint: hint, Cause: err}
}

// Environ returns the environment of the tool.
func (t Tool) Environ() []string {
	if t.Env == nil {
		environ, _ := StripSecrets(os.Environ())
		return environ
	}
	return t.Env
}

// Getenv looks up a variable in the tool's environment. If the name is repeated, the last entry wins, as it
// does for the tool's process.
func (t Tool) Getenv(name string) string {
	value := ""
	for _, entry := range t.Environ() {
		if key, v, ok := strings.Cut(entry, "="); ok && variableName(key) == variableName(name) {
			value = v
		}
	}
	return value
}

// Variables lists the TF_VAR_* entries of the tool's environment.
func (t Tool) Variables() map[string]string {
	return t.Matching(func(name string) bool { return strings.HasPrefix(name, "TF_VAR_") })
}

// Matching lists the entries of the tool's environment whose names match.
func (t Tool) Matching(match func(name string) bool) map[string]string {
	vars := map[string]string{}
	for _, entry := range t.Environ() {
		if name, value, ok := strings.Cut(entry, "="); ok && match(name) {
			vars[name] = value
		}
	}
	return vars
}
