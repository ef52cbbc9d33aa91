// Package toolchoice collects the facts from which package tofu/toolchain/selection chooses
// OpenTofu or Terraform for a stack, and finds the chosen program.
package toolchoice

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/runner/masking"
	"github.com/assize-iac/assize/internal/runner/toolenv"
	"github.com/assize-iac/assize/internal/runner/workdir"
	"github.com/assize-iac/assize/internal/state"
	"github.com/assize-iac/assize/internal/tfconfig"
	"github.com/assize-iac/assize/internal/tofu"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
	"github.com/assize-iac/assize/internal/tofu/toolchain"
	"github.com/assize-iac/assize/internal/tofu/toolchain/selection"
)

// A Selector finds and owns the tool of one stack.
type Selector struct {
	Digests *tofu.Digests // the cache of tool digests that a command's stacks share; may be nil

	work        *workdir.Dir
	env         *toolenv.Layers
	secrets     *masking.Secrets
	unit        Unit
	discardInit func()

	program tofu.Tool          // the chosen program, without the environment, which package toolenv owns
	version *tofu.VersionCache // the cached version of the chosen program
	plugins string             // the directory of shared providers, or ""

	choice  selection.Choice
	planned api.Tool // the tool of the saved plan that is about to be applied
	// backend describes the stack's state if Terraform has written it and OpenTofu was chosen, or the reverse.
	backend  *selection.State
	unlocked bool // the stack had no lock file when the tool was chosen
}

// A Unit tells which program a Terragrunt unit selects with terraform_binary or TG_TF_PATH, if any.
type Unit interface {
	IdentifyProgram(context.Context) error
	NamedTool() selection.Claim
	FindProgram(context.Context, toolchain.Local, selection.Choice) (tofu.Tool, error)
}

// New returns the Selector of the stack in work. It calls discardInit if the wrong tool has run init.
func New(work *workdir.Dir, env *toolenv.Layers, secrets *masking.Secrets, unit Unit, discardInit func()) *Selector {
	return &Selector{work: work, env: env, secrets: secrets, unit: unit, discardInit: discardInit, version: tofu.NewVersionCache("")}
}

// Select returns the tool and versions that the stack asks for. It runs nothing.
func (s *Selector) Select() (selection.Choice, error) {
	in := selection.Input{Tool: s.toolSetting(s.work.Settings.Tool, "ASSIZE_TOOL", "the tool setting"), Version: s.toolSetting(s.work.Settings.ToolVersion, "ASSIZE_TOOL_VERSION", "tool_version")}
	top := s.work.CheckoutRoot() // version files above the checkout are personal, and a pull request would not see them
	if dir, err := filepath.Rel(top, s.work.Own()); err == nil {
		in.Files = selection.FS(os.DirFS(top))
		in.Dir = filepath.ToSlash(dir)
	}
	switch name := s.planned.Name; {
	case in.Tool.Value != "":
	case name == selection.Tofu || name == selection.Terraform:
		in.Tool = selection.Claim{Value: name, Source: "the saved plan"}
	case s.unit.NamedTool().Value != "":
		in.Tool = s.unit.NamedTool()
	case s.backend != nil:
		in.State = *s.backend
	default:
		in.State = s.describeLocalState()
	}
	return selection.Select(in)
}

// Reason says why the stack's tool was selected. It is "" if no setting or file asks for a particular tool.
func (s *Selector) Reason() string { return s.choice.Explain(s.program.Name) }

func (s *Selector) toolSetting(value, variable, key string) selection.Claim {
	if value == "" {
		return selection.Claim{}
	}
	if s.env.ProcessValue(variable) != "" {
		key = variable
	}
	return selection.Claim{Value: value, Source: key}
}

// describeLocalState returns the facts in a local state file that tell which tool wrote it.
// They are empty unless the stack uses the local backend.
func (s *Selector) describeLocalState() selection.State {
	kind, config, _ := s.work.Backend()
	name := "terraform.tfstate"
	if workspace, _ := s.work.Session().Workspace(); workspace != "default" {
		name = filepath.Join("terraform.tfstate.d", workspace, name)
	} else if path, ok := config["path"].(string); ok {
		name = path
	}
	if info, err := os.Stat(s.work.ResolvePath(name)); err != nil || !info.Mode().IsRegular() || kind != "local" {
		return selection.State{}
	}
	f, err := os.Open(s.work.ResolvePath(name))
	if err != nil {
		return selection.State{}
	}
	defer f.Close()
	contents, _ := state.Read(f) // the tool reports a damaged state
	return selection.State{Version: contents.Tool, Providers: selection.Providers(contents.Resources), Encrypted: contents.Encrypted}
}

// Find selects the stack's tool and finds or downloads its program.
func (s *Selector) Find(ctx context.Context) error {
	defer s.work.Session().Stopwatch().Start(diagnostic.Init)()
	if err := s.unit.IdentifyProgram(ctx); err != nil {
		return err
	}
	choice, err := s.Select()
	if err != nil {
		return err
	}
	local := toolchain.Local{Env: s.env.Current(), Dir: s.work.Own(), Digests: s.Digests, Notify: func(text string) {
		if strings.HasPrefix(text, "Downloading ") {
			s.work.Session().Stopwatch().Switch(diagnostic.Download)
		}
		if s.work.Session().Err() != nil {
			fmt.Fprintln(s.work.Session().Err(), text)
		}
	}}
	tool, err := s.unit.FindProgram(ctx, local, choice)
	if err != nil {
		return err
	}
	ok := tool.Path != ""
	if !ok {
		tool, ok = s.findPlannedTool(ctx, local, choice)
	}
	if !ok {
		if tool, err = local.Find(ctx, choice); err != nil {
			return err
		}
	}
	_, err = os.Lstat(s.work.ResolvePath(tfconfig.LockFileName))
	s.choice = choice
	s.unlocked = os.IsNotExist(err)
	s.Pin(tool, "")
	s.plugins = tool.PluginCache()
	s.secrets.Mask()
	return nil
}

// Pin makes the stack run a program that the caller has found, as in a sandbox. It ignores the
// environment of program. version may be "".
func (s *Selector) Pin(program tofu.Tool, version string) {
	program.Env = nil
	s.program = program
	s.version = tofu.NewVersionCache(version)
}

// Program returns the stack's program with an environment. It has no name and path until it is found or pinned.
func (s *Selector) Program(environ []string) tofu.Tool {
	program := s.program
	program.Env = environ
	return program
}

// Version returns the cache for the version of the stack's program.
func (s *Selector) Version() *tofu.VersionCache { return s.version }

// Plugins returns the directory of providers that stacks share, or "".
func (s *Selector) Plugins() string { return s.plugins }

// findPlannedTool looks for the exact tool version that made the saved plan. If that version
// is not found, the caller uses another, and the gate later explains the difference.
func (s *Selector) findPlannedTool(ctx context.Context, local toolchain.Local, choice selection.Choice) (tofu.Tool, bool) {
	planned := s.planned
	candidate := choice.Candidates[0]
	if planned.Name != candidate.Tool || !selection.IsExact(planned.Version) || !candidate.Allows(planned.Version) {
		return tofu.Tool{}, false
	}
	exact := selection.Requirement{Text: planned.Version, Source: "the saved plan", Kind: selection.FromVersionFile}
	candidate.Requirements = slices.Concat([]selection.Requirement{exact}, candidate.Requirements)
	choice.Candidates = []selection.Candidate{candidate}
	tool, err := local.Find(ctx, choice)
	return tool, err == nil
}

// FollowState checks that the chosen tool is the one that wrote a state, which could be read only after init. If the
// other tool wrote the state and no setting or file selects a tool, FollowState switches to that tool and reports true.
func (s *Selector) FollowState(ctx context.Context, snapshot tofu.Snapshot) (changed bool, err error) {
	written := selection.State{Providers: snapshot.Providers}
	conflict := s.choice.CheckState(s.program.Name, written)
	if conflict == nil {
		s.warnOfGuess(snapshot)
		return false, nil
	}
	s.discardInit()
	if s.unlocked { // the lock file that the wrong tool has just written would select that tool again
		_ = os.Remove(s.work.ResolvePath(tfconfig.LockFileName))
	}
	if s.choice.Reason != "" || s.work.Specified() {
		return false, conflict
	}
	s.backend = &written
	return true, s.Find(ctx)
}

// warnOfGuess warns if both tools are installed and nothing tells which of them wrote a remote
// state. A Terragrunt unit gets no warning, because plain Terragrunt prefers OpenTofu too.
func (s *Selector) warnOfGuess(snapshot tofu.Snapshot) {
	if s.work.IsUnit() {
		return
	}
	warning := s.choice.StateWarning(s.program.Name, selection.State{Providers: snapshot.Providers})
	kind, _, _ := s.work.Backend()
	hasRemoteState := kind != "local" && snapshot.Lineage != ""
	if warning == "" || !hasRemoteState || s.program.Name != selection.Tofu {
		return
	}
	if _, err := tofu.Find(selection.Terraform, s.work.Tool().Getenv); err == nil {
		fmt.Fprintln(s.work.Session().Err(), "Warning: "+warning)
	}
}

// Prefer makes the tool and the version of a saved plan the first choice.
func (s *Selector) Prefer(planned api.Tool) { s.planned = planned }

// Choice returns the candidate tools, version requirements and reason from the last [Selector.Find].
func (s *Selector) Choice() selection.Choice { return s.choice }
