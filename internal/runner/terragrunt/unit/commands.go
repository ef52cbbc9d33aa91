package unit

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/runner/terragrunt/unitrun"
	"github.com/assize-iac/assize/internal/tofu"
)

// An Initialiser runs init in the tool's directory.
type Initialiser interface {
	SetUpgrade(upgrade bool)
	Run(ctx context.Context) error
}

// Init runs the init at which Terragrunt has paused. It first refuses a unit whose configuration would use mock_outputs.
func (u *Unit) Init(ctx context.Context, directory Initialiser) error {
	if !slices.Contains(u.command, "-destroy") {
		if err := u.scanned.CheckMocks(u.outputs, u.work.Settings.Terragrunt.AllowsMock); err != nil {
			return err
		}
	} else if err := u.scanned.CheckStateMocks(u.outputs, u.work.Settings.Terragrunt.AllowsMock); err != nil {
		return explainDestroyMock(err, "it may select the state")
	}
	options, err := u.work.Session().Effective("init")
	if err != nil {
		return err
	}
	err = u.retry(ctx, func() error {
		// -upgrade must take effect in this init, because Terragrunt copies the lock file right after it.
		directory.SetUpgrade(options.Enabled("-upgrade", false))
		return u.captureCommands(func() error { return directory.Run(ctx) })
	})
	if err != nil {
		u.Finish(ctx, err)
	}
	return err
}

// Plan has the tool plan. The plan is retried as the unit's errors block says, and refused if
// a mock would take effect.
func (u *Unit) Plan(ctx context.Context, session tofu.Session, file string, args []string) (changes bool, err error) {
	args, ifChanges, err := u.guardMocks(ctx, session, args)
	if err != nil {
		return false, err
	}
	err = u.retry(ctx, func() (err error) {
		attempt := session.WithSecrets(u.secrets.CurrentMask()) // Terragrunt may have read more secrets before a retry
		changes, err = u.planMasked(ctx, u.CaptureOutput(attempt), file, args)
		return err
	})
	u.hasChanges = changes
	if err != nil || !changes { // a destroy without changes needs no dependency outputs, so mocks do no harm
		return changes, err
	}
	return true, ifChanges
}

// planMasked runs the tool's plan. If the plan's text may show the former value of a sensitive
// dependency output, the text is held back and masked, because only the finished plan reveals
// that value. If the plan fails, the held text is dropped, but the errors are still printed.
func (u *Unit) planMasked(ctx context.Context, session tofu.Session, file string, args []string) (changes bool, err error) {
	sensitive := u.SensitiveUses()
	if len(sensitive.Variables) == 0 && sensitive.Former.IsEmpty() {
		return session.Plan(ctx, file, args)
	}
	var text strings.Builder
	changes, err = session.WithOut(&text).Plan(ctx, file, args)
	if err != nil {
		return false, err
	}
	document, err := session.Show(ctx, file)
	if err != nil {
		return false, err
	}
	p, err := plan.Decode(sensitive.Mark(document))
	if err != nil {
		return false, err
	}
	_, err = io.WriteString(session.Out(), p.Redact(text.String()))
	return changes, err
}

// HookUpdate says why a unit's plan without changes must be applied all the same, or returns "".
// Terragrunt runs the hooks of an apply whatever the plan holds.
func (u *Unit) HookUpdate() (string, error) {
	command := Command(u.command, true)[0]
	if hooked, err := u.scanned.HasHookFor(command); !hooked {
		return "", err
	}
	if u.scanned.CheckMocks(u.outputs, u.work.Settings.Terragrunt.AllowsMock) != nil {
		// Only a destroy plan can have used mock outputs. Its hooks are not run if a mock may reach more than the
		// unit's inputs, because a hook could then read the mock.
		if _, confined := u.scanned.MockedInputs(u.outputs, u.work.Settings.Terragrunt.AllowsMock, nil); !confined {
			return "", nil
		}
	}
	return "The plan has no changes, but applying it runs the unit's " + command + " hooks, as Terragrunt does.", nil
}

// FindOriginal returns the repository file that Terragrunt has copied to the path located,
// or that path itself if there is no such file. Both paths are relative to the root.
func (u *Unit) FindOriginal(located string) string {
	absolute := filepath.Join(u.work.Root, located)
	for _, origin := range [][2]string{{u.work.ToolDir(), u.scanned.Dir}, {unitrun.CopyRoot(u.dir, u.work.ToolDir()), u.scanned.Source.Copied}} {
		rel, err := filepath.Rel(origin[0], absolute)
		isCopy := err == nil && filepath.IsLocal(rel) && origin[1] != ""
		if original := filepath.Join(origin[1], rel); isCopy && disk.Exists(filepath.Join(u.work.Root, original)) {
			return filepath.ToSlash(original)
		}
	}
	return located
}

// Import starts Terragrunt for an import, and calls run between the unit's before and after
// hooks, with the unit's variables.
func (u *Unit) Import(ctx context.Context, directory Initialiser, run func() error) error {
	defer u.Stop()
	if err := u.Start(ctx, []string{"import"}); err != nil {
		return err
	}
	if err := u.Init(ctx, directory); err != nil {
		return err
	}
	if err := u.Continue(); err != nil {
		return err
	}
	err := u.captureCommands(run)
	u.Finish(ctx, err)
	hookErr := u.LateHookError("the object was imported, but ", "fix the hook and run its command yourself; do not repeat the import")
	return cmp.Or(err, hookErr)
}

// retry calls attempt, which runs the init or plan at which Terragrunt has paused. It calls attempt again for as long as the
// unit's errors block asks for a retry. attempt must capture the tool's output, which Terragrunt matches against that block.
func (u *Unit) retry(ctx context.Context, attempt func() error) error {
	if u.run == nil || !u.scanned.HandlesErrors() {
		return attempt()
	}
	var recorded []api.Diagnostic
	if r := u.work.Session().Recorder(); r != nil {
		recorded = slices.Clone(r.Report.Diagnostics)
	}
	for {
		err := attempt()
		if err == nil || ctx.Err() != nil {
			return err
		}
		call := u.run.Fail(u.printed.take(err))
		if call == nil {
			u.Stop()
			return err
		}
		// Terragrunt's retry has skipped init, because it considers the directory initialised.
		if !u.atCommand && call.Args[0] != "init" {
			if err := u.enterCall(call); err != nil {
				return err
			}
		}
		if r := u.work.Session().Recorder(); r != nil {
			r.Report.Diagnostics = slices.Clone(recorded)
		}
		fmt.Fprintln(u.work.Session().Err(), "Retrying, because the error matches a retry block of the unit.")
	}
}
