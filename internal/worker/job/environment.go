package job

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/runner"
	"github.com/assize-iac/assize/internal/tofu"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

// ignoresVariable reports whether a user's environment variable is reserved, and warns if so.
func (w *workspace) ignoresVariable(name string) bool {
	ignored := attempt.IsReservedEnv(name) || w.Repository == nil && attempt.SelectsWorkspace(name)
	if ignored {
		w.printWarnings("environment variable " + name + " is reserved in remote runs and was ignored")
	}
	return ignored
}

// setEnvironment builds the tool's environment from the variables of the sandbox, the operator, the run and the runner, in
// that order. If a name occurs twice, the later value wins.
func (w *workspace) setEnvironment() error {
	env := w.stack.Env
	env.Export(w.boot.Env...)
	if len(w.boot.Env) > 0 {
		exposed := runner.New(tofu.Tool{Env: w.boot.Env}, "")
		w.addSecrets(exposed.Secrets.Given().Texts())
	}
	for _, v := range w.Inputs.Variables {
		switch {
		case !v.Env:
		case v.Key == "" || strings.ContainsAny(v.Key, "=\x00") || strings.Contains(v.Value, "\x00") || len(v.Key)+len(v.Value) > attempt.EnvSizeMax:
			return fmt.Errorf("invalid environment variable %q: must be at most 128,000 bytes, without NUL or = in its name", v.Key)
		case v.Key != attempt.GitCredentialsVariable && !w.ignoresVariable(v.Key):
			env.Export(v.Key + "=" + v.Value)
		}
	}
	home := filepath.Join(w.work, "home")
	config := filepath.Join(home, ".terraformrc")
	env.Export("TF_CLI_CONFIG_FILE="+config, "TF_DATA_DIR=", "CHECKPOINT_DISABLE=1", "TF_INPUT=0", "GIT_TERMINAL_PROMPT=0")
	if w.host == nil {
		env.Export("HOME=" + home)
	}
	if err := os.MkdirAll(home, 0o700); err != nil {
		return err
	}
	if w.Phase == run.PhasePolicy {
		return os.WriteFile(config, nil, 0o600)
	}
	if w.Phase == run.PhaseCheck {
		return w.setCertificateEnvironment()
	}
	// Put the run's tofu or terraform on the PATH, so that provisioners and external data sources find it.
	search, err := w.stack.Work.Tool().OnPath(w.privatePath("bin"))
	if err != nil {
		return err
	}
	env.Export(search)
	if err := w.setCertificateEnvironment(); err != nil {
		return err
	}
	host, id := w.server.url.Host, strings.Replace(w.Run, "_", "-", 1) // the run's ID as /api/v2 writes it
	env.Export(
		"TF_TOKEN_"+strings.NewReplacer(".", "_", "-", "__").Replace(host)+"="+w.server.toolToken,
		"TF_FORCE_LOCAL_BACKEND=1")
	if w.Repository == nil {
		env.Export("TF_CLOUD_HOSTNAME="+host, "TF_WORKSPACE="+w.Stack, "TFE_RUN_ID="+id)
	}
	for _, entry := range []string{"RUN_ID=" + id, "WORKSPACE_NAME=" + w.Stack, "WORKSPACE_ID=" + w.StackID, "PROJECT_NAME=" + w.Project,
		"WORKSPACE_SLUG=" + w.Organisation + "/" + w.Stack, "CONFIGURATION_VERSION_GIT_COMMIT_SHA=" + w.Request.Commit} {
		env.Export("TFC_"+entry, "TF_VAR_TFC_"+entry)
	}
	// If TFC_RUN_ID is set, the tools reject import blocks unless TFC_AGENT_VERSION is at least this version.
	env.Export("TFC_AGENT_VERSION=1.10.0")
	own, err := w.hostCLIConfig()
	if err != nil {
		return err
	}
	return os.WriteFile(config, []byte(own+w.cliConfig("")), 0o600)
}

// cliConfig returns the tool's CLI configuration, with the server's token and the provider mirror. The token is also in a
// TF_TOKEN_ variable, but a shell drops that variable if its name contains a port. If placeholders is not "", it names a
// directory that the tool searches before a provider mirror on this machine.
func (w *workspace) cliConfig(placeholders string) string {
	config := fmt.Sprintf("credentials %q {\n  token = %q\n}\n", w.server.url.Host, w.server.toolToken)
	const method = "  %s {\n    %s = %q\n  }\n"
	var methods string
	if placeholders != "" {
		methods = fmt.Sprintf(method, "filesystem_mirror", "path", placeholders)
	}
	switch mirror := w.boot.ProviderMirror; {
	case mirror == "":
		return config
	case strings.Contains(mirror, "://"):
		methods += fmt.Sprintf(method, "network_mirror", "url", strings.TrimSuffix(mirror, "/")+"/")
	default:
		methods += fmt.Sprintf(method, "filesystem_mirror", "path", mirror)
	}
	return config + "provider_installation {\n" + methods + "}\n"
}

// getenv returns the value that the tool would get for an environment variable now.
func (w *workspace) getenv(name string) string { return w.stack.Work.Tool().Getenv(name) }
