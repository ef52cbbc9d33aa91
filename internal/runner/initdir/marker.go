package initdir

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo/rootmodule"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/runner/hashing"
	"github.com/assize-iac/assize/internal/runner/toolenv"
	"github.com/assize-iac/assize/internal/tfconfig"
	"github.com/assize-iac/assize/internal/tofu"
)

// MarkerName is the file in the stack's home directory that holds the fingerprint of the last successful init.
const MarkerName = "assize-init"

// A fingerprint identifies the inputs and results of init. While it is unchanged, another init would do
// nothing (docs/concepts/warrant.md#tool-calls).
type fingerprint struct {
	Others        string // a digest of everything but the configuration
	Configuration string
	Outline       string // a digest of the parts of the configuration that init reads, or ""; see [tfconfig.Outline]
}

// readFingerprint returns the current fingerprint without its outline, which takes longer to read.
func (in *Initialiser) readFingerprint(flags []string) (now fingerprint, _ error) {
	inputs, err := in.binder.HashInputs(api.Binding{Mode: string(in.work.Mode)})
	if err != nil {
		return now, err
	}
	options, err := in.work.Session().Effective("init")
	if err != nil {
		return now, err
	}
	modules, err := in.work.InstalledModules()
	if err != nil {
		return now, err
	}
	data := in.work.Session().DataDir()
	tool := in.work.Tool()
	files := append(tool.ConfigFiles(), filepath.Join(data, "terraform.tfstate"), filepath.Join(data, "environment"))
	options = slices.Concat(options.Of(tofu.Setup), options.Except(in.work.Session().Options()).Of(tofu.Variables), flags)
	for _, file := range append(options.Values("-backend-config"), options.Values("-var-file")...) {
		if !strings.Contains(file, "=") {
			files = append(files, file)
		}
	}
	for _, dir := range []string{".", "tests"} { // init also installs what the tests need
		names, _ := in.work.ListFiles(dir, isTestFile)
		for _, name := range names {
			files = append(files, filepath.Join(dir, name))
		}
	}
	contents := map[string]string{}
	for _, file := range files {
		contents[file], _ = hashing.File(in.work.ResolvePath(file)) // "" if the file is absent
	}
	installed, _ := fs.Glob(os.DirFS(data), "providers/*/*/*/*/*/*")
	for i, name := range installed { // a changed provider file must change the fingerprint, so that init replaces it
		if info, err := os.Stat(filepath.Join(data, name)); err == nil {
			installed[i] = fmt.Sprint(name, info.Size(), info.Mode(), info.ModTime().UnixNano(), tofu.FileVersion(info))
		}
	}
	for _, m := range modules {
		names, _ := in.work.ListFiles(m.Dir, tfconfig.IsConfiguration)
		installed = append(installed, names...)
	}
	env := tool.Matching(func(name string) bool {
		configuresTool := strings.HasPrefix(name, "TF_") && !strings.HasPrefix(name, rootmodule.EnvPrefix) && !strings.HasPrefix(name, "TF_CLI_ARGS")
		return configuresTool || toolenv.SteersBackend(name)
	})
	inputs.Mode = ""
	inputs.Values = nil
	if in.work.IsUnit() { // Terragrunt names the variable files only after init
		inputs.Variables = hashing.Values(tool.Variables())
	}
	now.Configuration = inputs.Configuration
	inputs.Configuration = ""
	inputs.Files = nil
	now.Others = hashing.Values(in.work.ToolDir(), options, env, inputs, contents, modules, installed, disk.Exists(data))
	return now, nil
}

// hashOutline returns the outline of a [fingerprint].
func (in *Initialiser) hashOutline() string {
	sources, err := in.work.Sources()
	if err != nil {
		return ""
	}
	outlines := map[string]string{}
	parsed := map[string]string{} // several calls can share a module
	for key, files := range sources {
		for name, text := range files {
			file := name + "\x00" + string(text)
			if _, known := parsed[file]; !known {
				outline, ok := tfconfig.Outline(text, name)
				if !ok {
					return ""
				}
				parsed[file] = outline
			}
			outlines[key+"/"+name] = parsed[file]
		}
	}
	return hashing.Values(outlines)
}

func isTestFile(name string) bool {
	return strings.Contains(name, ".tftest.") || strings.Contains(name, ".tofutest.")
}

func (in *Initialiser) isInitialised(flags []string) bool {
	var stored fingerprint
	text, err := disk.ReadRegular(filepath.Join(in.work.Home(), MarkerName))
	if err != nil || json.Unmarshal(text, &stored) != nil {
		return false
	}
	now, err := in.readFingerprint(flags)
	if err != nil || now.Others != stored.Others {
		return false
	}
	if now.Configuration == stored.Configuration {
		return true
	}
	if now.Outline = in.hashOutline(); now.Outline == "" || now.Outline != stored.Outline {
		return false
	}
	in.storeFingerprint(now) // so that the apply need not read the outline again
	return true
}

// markInitialised stores the fingerprint of a successful init. It ignores errors, because a
// missing fingerprint only makes init run again.
func (in *Initialiser) markInitialised(flags []string) {
	if _, err := in.work.PrepareHome(); err != nil || os.MkdirAll(in.work.Session().DataDir(), 0o755) != nil {
		return
	}
	if now, err := in.readFingerprint(flags); err == nil {
		now.Outline = in.hashOutline()
		in.storeFingerprint(now)
	}
}

func (in *Initialiser) storeFingerprint(f fingerprint) {
	text, _ := json.Marshal(f) // strings can always be encoded
	_ = disk.WriteFile(filepath.Join(in.work.Home(), MarkerName), text)
}

// Forget makes the next init run even if nothing has changed.
func (in *Initialiser) Forget() { _ = os.Remove(filepath.Join(in.work.Home(), MarkerName)) }

// stateProvidersName is the file in the stack's home directory that lists the providers
// which the state had at the last plan.
const stateProvidersName = "state-providers"

// StateProvidersChanged reports whether init could change the lock file, because the state has a provider that
// is not locked, or has lost a locked provider since the last plan. It also stores providers for the next call.
func (in *Initialiser) StateProvidersChanged(providers []string) bool {
	file := filepath.Join(in.work.Home(), stateProvidersName)
	earlier, _ := disk.ReadRegular(file)
	if text := strings.Join(providers, "\n"); text != string(earlier) {
		_ = disk.WriteFile(file, []byte(text)) // if the write fails, an unused provider merely stays in the lock file
	}
	locked, _ := disk.ReadRegular(in.work.ResolvePath(tfconfig.LockFileName))
	isLocked := func(source string) bool { return bytes.Contains(locked, []byte(`"`+source+`"`)) }
	gained := slices.ContainsFunc(providers, func(source string) bool { return !isLocked(source) })
	lost := slices.ContainsFunc(strings.Fields(string(earlier)), func(source string) bool {
		return isLocked(source) && !slices.Contains(providers, source)
	})
	return gained || lost
}
