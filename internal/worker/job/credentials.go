package job

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/worker/attempt"
	"github.com/assize-iac/assize/internal/worker/workload"
)

// installCredentials gives the tool the cloud identities that the attempt is entitled to now. The tokens last until the
// attempt's deadline, because the Azure providers read their token only once.
func (w *stackWorkspace) installCredentials(ctx context.Context) error {
	for _, name := range slices.Sorted(maps.Keys(w.settings.Env)) {
		if workload.IsVariable(name) {
			return fmt.Errorf("assize.yaml cannot set %s; use a credential profile or a variable of the stack", name)
		}
	}
	if w.Inputs.Credentials == "" {
		return nil
	}
	var credentials []attempt.Credential
	if err := w.server.callAPI(attempt.CredentialsRoute, attempt.CredentialsRequest{Vault: true}, &credentials); err != nil {
		return err
	}
	var secrets []string
	for _, c := range credentials {
		if c.Token == "" && c.Vault == nil {
			w.printWarnings("this speculative plan gets no " + cmp.Or(c.Cloud, "workload identity") + " token; only a credential profile with a speculative identity provides one")
		}
		// Mask both the whole JWT and its signature, which could be printed alone.
		secrets = append(secrets, c.Token, c.Token[strings.LastIndex(c.Token, ".")+1:])
	}
	w.addSecrets(secrets)

	w.logOutOfVault() // once the apply is granted, its role replaces the plan's
	for i, c := range credentials {
		if c.Vault == nil {
			continue
		}
		token, err := w.logInToVault(ctx, c)
		if err != nil {
			return err
		}
		credentials[i].Token = token
	}

	// Write the token files outside the configuration's directory, because new files in that directory are uploaded
	// with the plan.
	dir := filepath.Join(w.work, "home", "credentials")
	relative, err := filepath.Rel(w.stack.Work.ToolDir(), dir)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	layout := workload.Arrange(credentials, w.Run, dir, filepath.ToSlash(relative))
	for file, content := range layout.Files {
		if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
			return err
		}
	}
	return w.setCredentialEnvironment(layout.Env)
}

// setCredentialEnvironment sets the environment variables of short-lived cloud credentials. It replaces values that were
// inherited from the host, but fails if a user has set another value in the stack's settings or variables.
func (w *stackWorkspace) setCredentialEnvironment(env map[string]string) error {
	for _, name := range slices.Sorted(maps.Keys(env)) {
		if old := w.getenv(name); old != "" && old != env[name] {
			_, configured := w.settings.Env[name]
			if configured || slices.ContainsFunc(w.Inputs.Variables, func(v attempt.Variable) bool { return v.Env && v.Key == name && v.Value == old }) {
				return fmt.Errorf("environment variable %s conflicts with the stack's short-lived cloud credentials; remove it", name)
			}
			if !w.granted {
				w.printWarnings("the stack's short-lived cloud credentials replace the host's " + name)
			}
		}
		w.stack.Env.Unset(name)
		if env[name] != "" {
			w.stack.Env.Export(name + "=" + env[name])
		}
	}
	return nil
}
