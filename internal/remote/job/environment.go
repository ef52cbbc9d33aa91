package job

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/assize-iac/assize/internal/remote/attempt"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/runner"
	"github.com/assize-iac/assize/internal/tofu"
)

// ignoresVariable reports whether a user's environment variable is reserved, and warns if so.
func (j *job) ignoresVariable(name string) bool {
	ignored := attempt.IsReservedEnv(name) || j.Repository == nil && attempt.SelectsWorkspace(name)
	if ignored {
		j.printWarnings("environment variable " + name + " is reserved in remote runs and was ignored")
	}
	return ignored
}

// setEnvironment combines the sandbox's environment, the operator's, the run's and the runner's own.
// The last entry of a name wins.
func (j *job) setEnvironment() error {
	env := j.stack.Env
	env.Export(j.boot.Env...)
	if len(j.boot.Env) > 0 {
		exposed := runner.New(tofu.Tool{Env: j.boot.Env}, "")
		j.addSecrets(exposed.Secrets.Given().Texts())
	}
	for _, v := range j.Inputs.Variables {
		switch {
		case !v.Env:
		case v.Key == "" || strings.ContainsAny(v.Key, "=\x00") || strings.Contains(v.Value, "\x00") || len(v.Key)+len(v.Value) > attempt.EnvSizeMax:
			return fmt.Errorf("invalid environment variable %q: must be at most 128,000 bytes, without NUL or = in its name", v.Key)
		case v.Key != attempt.GitCredentialsVariable && !j.ignoresVariable(v.Key):
			env.Export(v.Key + "=" + v.Value)
		}
	}
	home := filepath.Join(j.work, "home")
	config := filepath.Join(home, ".terraformrc")
	env.Export("TF_CLI_CONFIG_FILE="+config, "TF_DATA_DIR=", "CHECKPOINT_DISABLE=1", "TF_INPUT=0", "GIT_TERMINAL_PROMPT=0")
	if j.host == nil {
		env.Export("HOME=" + home)
	}
	if err := os.MkdirAll(home, 0o700); err != nil {
		return err
	}
	if j.Phase == run.PhasePolicy {
		return os.WriteFile(config, nil, 0o600)
	}
	if j.Phase == run.PhaseCheck {
		return j.setCertificateEnvironment()
	}
	search, err := j.stack.Work.Tool().OnPath(j.privatePath("bin")) // for provisioners and external data sources
	if err != nil {
		return err
	}
	env.Export(search)
	if err := j.setCertificateEnvironment(); err != nil {
		return err
	}
	host, id := j.server.url.Host, strings.Replace(j.Run, "_", "-", 1) // as /api/v2 writes it
	env.Export(
		"TF_TOKEN_"+strings.NewReplacer(".", "_", "-", "__").Replace(host)+"="+j.server.toolToken,
		"TF_FORCE_LOCAL_BACKEND=1")
	if j.Repository == nil {
		env.Export("TF_CLOUD_HOSTNAME="+host, "TF_WORKSPACE="+j.Stack, "TFE_RUN_ID="+id)
	}
	for _, entry := range []string{"RUN_ID=" + id, "WORKSPACE_NAME=" + j.Stack, "WORKSPACE_ID=" + j.StackID, "PROJECT_NAME=" + j.Project,
		"WORKSPACE_SLUG=" + j.Organisation + "/" + j.Stack, "CONFIGURATION_VERSION_GIT_COMMIT_SHA=" + j.Request.Commit} {
		env.Export("TFC_"+entry, "TF_VAR_TFC_"+entry)
	}
	// With TFC_RUN_ID set, the tools reject import blocks below this version.
	env.Export("TFC_AGENT_VERSION=1.10.0")
	own, err := j.hostCLIConfig()
	if err != nil {
		return err
	}
	return os.WriteFile(config, []byte(own+j.cliConfig()), 0o600)
}

// cliConfig repeats the token because a shell drops a TF_TOKEN_ name that has a port.
func (j *job) cliConfig() string {
	config := fmt.Sprintf("credentials %q {\n  token = %q\n}\n", j.server.url.Host, j.server.toolToken)
	const installation = "provider_installation {\n  %s {\n    %s = %q\n  }\n}\n"
	switch mirror := j.boot.ProviderMirror; {
	case strings.Contains(mirror, "://"):
		config += fmt.Sprintf(installation, "network_mirror", "url", strings.TrimSuffix(mirror, "/")+"/")
	case mirror != "":
		config += fmt.Sprintf(installation, "filesystem_mirror", "path", mirror)
	}
	return config
}

// getenv returns the value that the tool would get for an environment variable now.
func (j *job) getenv(name string) string { return j.stack.Work.Tool().Getenv(name) }
