// Package hooks runs the scripts in .assize/hooks, and reads the variables and comments that they write
// (docs/reference/configuration.md#hooks).
package hooks

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo/git"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/runner/hashing"
	"github.com/assize-iac/assize/internal/runner/masking"
	"github.com/assize-iac/assize/internal/runner/toolenv"
	"github.com/assize-iac/assize/internal/runner/workdir"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
)

// Scripts runs the repository's hooks for one stack.
type Scripts struct {
	work    *workdir.Dir
	env     *toolenv.Layers
	secrets *masking.Secrets
}

// New returns the Scripts of the stack in work.
func New(work *workdir.Dir, env *toolenv.Layers, secrets *masking.Secrets) *Scripts {
	return &Scripts{work: work, env: env, secrets: secrets}
}

// An Input is what a hook gets besides the tool's environment.
type Input struct {
	RunID    string
	PlanJSON []byte // the tool's plan JSON, secrets in clear text; nil before planning
	PlanFile string // "" before planning
}

// Run runs ROOT/.assize/hooks/NAME.sh, if it exists: name is pre-plan, post-plan, pre-apply or
// post-apply. It runs in the stack's directory, and its output goes to the tool's streams. A hook
// that fails is an error (docs/reference/configuration.md#hooks).
func (s *Scripts) Run(ctx context.Context, name string, h Input) error {
	if s.work.Root == "" {
		return nil
	}
	script, err := s.hookScript(name)
	if script == "" || err != nil {
		return err
	}
	p, err := s.work.NewScratch()
	if err != nil {
		return err
	}
	defer s.work.GuardDecrypted(p.Path)()
	defer p.Close()
	search, err := s.work.Tool().OnPath(filepath.Join(p.Path, "bin"))
	if err != nil {
		return disk.WriteError(p.Path, err)
	}
	env := s.env.Current()
	env = append(env, search, "ASSIZE_RUN_ID="+h.RunID)
	env = append(env, s.revisionEnv(ctx)...)
	// A hook gets copies of the plan's files, so that it cannot change the plan that the policies have evaluated.
	shown := ""
	planned := ""
	if h.PlanJSON != nil {
		shown = filepath.Join(p.Path, "plan.json")
		if err := os.WriteFile(shown, h.PlanJSON, 0o600); err != nil {
			return disk.WriteError(shown, err)
		}
	}
	if h.PlanFile != "" {
		planned = filepath.Join(p.Path, "plan.tfplan")
		if _, err := hashing.CopyFile(h.PlanFile, planned); err != nil {
			return err
		}
	}
	env = append(env, "ASSIZE_PLAN_JSON="+shown, "ASSIZE_PLAN_FILE="+planned)
	variables := filepath.Join(p.Path, "env")
	section := filepath.Join(p.Path, "comment")
	env = append(env, "ASSIZE_ENV="+variables, "ASSIZE_COMMENT="+section)
	s.work.ReportStep("running the hook " + name)
	session := s.work.Session()
	if s.work.IsUnit() {
		session = session.WithDir(s.work.Own())
	}
	readable := s.secrets.ReadableByHook(name, h.PlanJSON)
	session = session.WithSecrets(s.secrets.Given().With(readable).ForLog())
	err = session.Hook(ctx, name, script, env)
	// The hook's variables are read first, even after a failure, because the hook's comment
	// section may quote a secret variable that must be masked.
	errVariables := s.setHookVariables(name, variables)
	errSection := s.recordSection(name, section)
	if err != nil || disk.Exists(section) {
		if h.PlanJSON == nil && name != "post-apply" {
			readable = readable.With(s.secrets.OfState(ctx))
		}
		s.redactHookText(name, readable)
	}
	return cmp.Or(err, errVariables, errSection)
}

// RunPostApply runs the post-apply hook. Its error says that the plan was applied, and how to repeat the hook.
func (s *Scripts) RunPostApply(ctx context.Context, h Input) error {
	err := s.Run(ctx, "post-apply", h)
	if err == nil {
		return nil
	}
	dir := s.work.Own()
	script := filepath.Join(s.work.Root, disk.PrivateName, "hooks", "post-apply.sh")
	if relative, err := filepath.Rel(dir, script); err == nil {
		script = filepath.ToSlash(relative)
	}
	hint := "the hook runs again only after the next apply; to repeat it now, without the plan's files, run this in the stack's directory, with the stack's environment: " +
		"ASSIZE_RUN_ID=" + h.RunID + " ASSIZE_ENV=/dev/null ASSIZE_COMMENT=/dev/null " + script
	return problem.New(problem.Code(err), diagnostic.AppliedBut+"%w", err).WithHint("%s", problem.Join(problem.Hint(err), hint))
}

// Warnings returns a warning for each file that seems to be a misnamed hook, such as
// pre_plan.sh. Other files get no warning, because they may be helper scripts.
func (s *Scripts) Warnings() (warnings []string) {
	if s.work.Root == "" {
		return nil
	}
	separators := strings.NewReplacer("-", "", "_", "", ".", "", " ", "")
	entries, _ := os.ReadDir(filepath.Join(s.work.Root, disk.PrivateName, "hooks")) // [Scripts.Run] reports an unreadable hook
	for _, e := range entries {
		name := strings.ToLower(e.Name())
		for _, hook := range []string{"pre-plan", "post-plan", "pre-apply", "post-apply"} {
			stem := strings.TrimSuffix(strings.TrimSuffix(name, ".sh"), ".bash")
			if separators.Replace(stem) == separators.Replace(hook) && !e.IsDir() && !s.Has(hook) {
				warnings = append(warnings, disk.PrivateName+"/hooks/"+e.Name()+" does not run as a hook; rename it to "+hook+".sh")
			}
		}
	}
	return warnings
}

// hookScript returns the path of a hook's script, or "" if there is none. It refuses a
// symbolic link that leads outside the root.
func (s *Scripts) hookScript(name string) (string, error) {
	path := filepath.Join(s.work.Root, disk.PrivateName, "hooks", name+".sh")
	if _, err := os.Lstat(path); errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	real, err := filepath.EvalSymlinks(path)
	if err != nil {
		return "", disk.ReadError(path, err)
	}
	root, err := filepath.EvalSymlinks(s.work.Root)
	if err != nil {
		return "", disk.ReadError(s.work.Root, err)
	}
	if rel, err := filepath.Rel(root, real); err != nil || !filepath.IsLocal(rel) {
		return "", problem.New(api.Invalid, "the hook %s is a symbolic link to a file outside %s", path, s.work.Root).WithHint("replace the link with the script")
	}
	info, err := os.Stat(real)
	if err != nil {
		return "", disk.ReadError(path, err)
	}
	if !info.Mode().IsRegular() {
		return "", problem.New(api.Invalid, "the hook %s is not a regular file", path).WithHint("remove it, or put a script there")
	}
	if info.Mode().Perm()&0o111 == 0 && runtime.GOOS != "windows" {
		return "", problem.New(api.Invalid, "the hook %s cannot be executed", path).WithHint("chmod +x %s", path)
	}
	return real, nil
}

// Has reports whether the named hook exists, even as an invalid file for which [Scripts.Run] would fail.
func (s *Scripts) Has(name string) bool {
	script, err := s.hookScript(name)
	return s.work.Root != "" && (script != "" || err != nil)
}

// revisionEnv returns the variables that describe the revision to hooks (docs/reference/configuration.md#hooks).
func (s *Scripts) revisionEnv(ctx context.Context) []string {
	r := s.work.Revision
	if r == nil {
		r = &workdir.Revision{Commit: disk.Commit(s.work.Root), Branch: git.At(s.work.Root).Branch(ctx, s.env.ProcessValue)}
	}
	return []string{"ASSIZE_COMMIT=" + r.Commit, "ASSIZE_BRANCH=" + r.Branch}
}
