package runner

import (
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/rootmodule"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/runner/hashing"
	"github.com/assize-iac/assize/internal/tofu"
)

// initMarker holds the fingerprint of the last successful init, in the stack's home.
const initMarker = "assize-init"

// initFingerprint hashes the inputs and results of init. While it is unchanged, another
// init would do nothing (docs/concepts/warrant.md#tool-calls).
func (s *Stack) initFingerprint(flags []string) (string, error) {
	inputs, err := s.HashInputs(api.Binding{Mode: string(s.mode), Values: map[string]api.BoundVariable{}})
	if err != nil {
		return "", err
	}
	options, err := s.Session.Effective("init")
	if err != nil {
		return "", err
	}
	modules, err := s.installedModules()
	if err != nil {
		return "", err
	}
	data := s.Session.DataDir()
	tool := s.Session.Tool
	files := append(tool.ConfigFiles(), filepath.Join(data, "terraform.tfstate"), filepath.Join(data, "environment"))
	options = slices.Concat(options.Of(tofu.Setup), options.Except(s.Session.Options).Of(tofu.Variables), flags)
	for _, file := range append(options.Values("-backend-config"), options.Values("-var-file")...) {
		if !strings.Contains(file, "=") {
			files = append(files, file)
		}
	}
	for _, dir := range []string{".", "tests"} { // init also installs what the tests need
		names, _ := s.listFiles(dir, isTestFile)
		for _, name := range names {
			files = append(files, filepath.Join(dir, name))
		}
	}
	contents := map[string]string{}
	for _, file := range files {
		contents[file], _ = hashing.File(s.resolvePath(file)) // "" if it is absent
	}
	installed, _ := fs.Glob(os.DirFS(data), "providers/*/*/*/*/*/*")
	for i, name := range installed { // so that init replaces a changed provider
		if info, err := os.Stat(filepath.Join(data, name)); err == nil {
			installed[i] = fmt.Sprint(name, info.Size(), info.Mode(), info.ModTime().UnixNano(), tofu.FileVersion(info))
		}
	}
	for _, m := range modules {
		names, _ := s.listFiles(m.Dir, disk.IsConfiguration)
		installed = append(installed, names...)
	}
	env := tool.Matching(func(name string) bool {
		return strings.HasPrefix(name, "TF_") && !strings.HasPrefix(name, rootmodule.EnvPrefix) && !strings.HasPrefix(name, "TF_CLI_ARGS")
	})
	inputs.Mode = ""
	inputs.Values = nil
	if s.unit != nil { // Terragrunt names the variable files only after init
		inputs.Variables = hashing.Values(tool.Variables())
	}
	return hashing.Values(s.Session.Dir, options, env, inputs, contents, modules, installed, disk.Exists(data)), nil
}

func isTestFile(name string) bool {
	return strings.Contains(name, ".tftest.") || strings.Contains(name, ".tofutest.")
}

func (s *Stack) isInitialised(flags []string) bool {
	stored, err := disk.ReadRegular(filepath.Join(s.homeDir(), initMarker))
	if err != nil {
		return false
	}
	current, err := s.initFingerprint(flags)
	return err == nil && current == string(stored)
}

// markInitialised ignores errors: without the marker, init runs again.
func (s *Stack) markInitialised(flags []string) {
	if _, err := s.prepareHome(); err != nil || os.MkdirAll(s.Session.DataDir(), 0o755) != nil {
		return
	}
	if current, err := s.initFingerprint(flags); err == nil {
		_ = disk.WriteFile(filepath.Join(s.homeDir(), initMarker), []byte(current))
	}
}

func (s *Stack) forgetInit() { _ = os.Remove(filepath.Join(s.homeDir(), initMarker)) }

// renderedName caches the JSON of the saved plan, after a line with its MAC. Rendering
// loads every provider and costs almost as much as planning.
const renderedName = "rendered"

// renderedMAC ties a plan's JSON to its plan file, tool and providers. Warrants are not
// signed, so their digests cannot vouch for that; the key stays outside the checkout.
// It returns nil if there is no key.
func renderedMAC(planDigest string, b api.Binding, raw []byte) []byte {
	dir := tofu.CacheDir("")
	if dir == "" {
		return nil
	}
	key := cacheKey(dir)
	if key == nil {
		return nil
	}
	mac := hmac.New(sha256.New, key)
	// A CI cache may carry the key to another machine, where it must not count.
	host, _ := os.Hostname()
	boot, _ := os.ReadFile("/proc/sys/kernel/random/boot_id")
	fmt.Fprintf(mac, "%q %q %q %q %q\n", host, boot, planDigest, b.Tool, b.LockFile)
	mac.Write(raw)
	return hex.AppendEncode(nil, mac.Sum(nil))
}

// cacheKey returns the user's random key, creating it if needed.
func cacheKey(dir string) []byte {
	if unlock, err := tofu.Lock(context.Background(), dir); err == nil {
		defer unlock()
	}
	file := filepath.Join(dir, "plan-key")
	fresh := []byte(rand.Text())
	if key, err := disk.ReadRegular(file); err == nil && len(key) >= len(fresh) {
		return key
	}
	if disk.WriteFile(file, fresh) != nil {
		return nil
	}
	return fresh
}

// storeRendered ignores errors: without the cache, the apply renders the plan again.
func (s *Stack) storeRendered(p *Planned) {
	if s.EncryptsState() { // the JSON has the whole state
		return
	}
	if mac := renderedMAC(p.Binding.Plan, p.Binding, p.Plan.Raw); mac != nil {
		_ = disk.WriteFile(filepath.Join(s.homeDir(), renderedName), slices.Concat(mac, []byte("\n"), p.Plan.Raw))
	}
}

// CachePlan keeps the verified JSON of the saved plan, so that the apply need not render it again.
func (s *Stack) CachePlan(p *plan.Plan, b api.Binding) {
	s.storeRendered(&Planned{Plan: p, Binding: b})
}

// CachedPlan returns a saved plan without running the tool, or nil.
func (s *Stack) CachedPlan(v *Saved, b api.Binding) *plan.Plan {
	p, err := plan.Decode(s.loadRendered(v, b))
	if err != nil || p.Digest != b.Document {
		return nil
	}
	return p
}

// loadRendered returns the cached JSON of a saved plan, or nil.
func (s *Stack) loadRendered(v *Saved, b api.Binding) []byte {
	data, err := disk.ReadRegular(filepath.Join(s.homeDir(), renderedName))
	stored, raw, _ := bytes.Cut(data, []byte("\n"))
	if err != nil || len(stored) == 0 || !hmac.Equal(stored, renderedMAC(v.Digest, b, raw)) {
		return nil
	}
	return raw
}
