// Package cloudrun handles a stack with a cloud block in remote mode, for which the local tool only
// starts and follows a run on a server.
package cloudrun

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/runner/workdir"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
	"github.com/assize-iac/assize/internal/tofu/toolchain/selection"
)

// A Bookmark is the content of a plan file that refers to a run on a server.
type Bookmark struct {
	Run  string `json:"run_id"` // "" for an ordinary plan
	Host string `json:"hostname"`
}

// ReadBookmark returns the run that a saved plan refers to.
func ReadBookmark(planFile string) (b Bookmark) {
	f, err := os.Open(planFile)
	if err != nil {
		return b
	}
	defer f.Close()
	_ = json.NewDecoder(io.LimitReader(f, 4<<10)).Decode(&b) // an ordinary plan is a zip file
	return b
}

// ID returns the ID of the run that a saved plan refers to, or "" for an ordinary plan.
func ID(planFile string) string { return ReadBookmark(planFile).Run }

// ErrRemotePreview means that a stack cannot be previewed, because a server makes its plans
// and cannot reach the provider that serves planned outputs.
var ErrRemotePreview = errors.New("a remote run cannot read planned outputs")

// refusedParallelism is the tools' error for the option that [LocalOnlyOptions] returns.
const refusedParallelism = "Custom parallelism values are currently not supported"

// LocalOnlyOptions returns options that make a plan fail instead of starting a remote run.
// Only the server knows a stack's execution mode. In remote mode, however, the tools refuse
// any parallelism except their default of 10, before they upload anything.
func LocalOnlyOptions(work *workdir.Dir, given []string) []string {
	isCustom := func(option string) bool {
		return strings.HasPrefix(option, "-parallelism=") && option != "-parallelism=10"
	}
	if kind, _, _ := work.Backend(); kind != "cloud" || slices.ContainsFunc(given, isCustom) {
		return nil
	}
	return []string{"-parallelism=9"}
}

// WasKeptLocal reports whether a plan has failed because [LocalOnlyOptions] kept it from starting a remote run.
func WasKeptLocal(output *OutputHead) bool {
	return strings.Contains(output.String(), refusedParallelism)
}

// cloudPolicyFailure matches the tools' error for a run that the server's policies stopped.
var cloudPolicyFailure = lazy.Regexp(`(?im)^\W*Error: \w+ policy check (hard failed|soft failed|errored)\.`)

// cloudRunLink matches the address of a remote run, which the tools print before its log.
var cloudRunLink = lazy.Regexp(`https://([^/\s]+)/\S*/runs/(run-[0-9A-Za-z]+)`)

// ExplainFailure returns a [run.PolicyError] in place of err if the output shows that policies
// stopped the remote plan. The tool's exit code is 1 for a policy failure and for any other error.
func ExplainFailure(err error, output *OutputHead) error {
	match := cloudPolicyFailure().FindStringSubmatch(output.lastLines())
	if match == nil {
		return err
	}
	message := "a policy of the server denies the plan"
	hint := "change the configuration and plan again"
	switch match[1] {
	case "soft failed":
		message = "a soft-mandatory policy of the server denies the plan"
		id := cmp.Or(FindOverridable(output).Run, "RUN")
		hint = "to apply it on the server: assize run override " + id + " --justification TEXT, then assize run approve " + id +
			"; afterwards, plan the remaining stacks again"
	case "errored":
		message = "a policy of the server could not be evaluated"
		hint = "correct the policy and plan again"
	}
	return &run.PolicyError{Err: problem.New(api.Refused, "%s", message).WithHint("%s", hint)}
}

// Apply runs the tool's apply command. The tool refuses to apply a remote plan without changes,
// although it accepts a local plan without changes. Apply treats that refusal as success.
func Apply(ctx context.Context, session tofu.Session, planFile string, summary api.Summary, flags ...string) error {
	if summary.BlastRadius > 0 || ID(planFile) == "" {
		return session.Apply(ctx, planFile, flags...)
	}
	var earlier diagnostic.Report
	if session.Recorder() != nil {
		earlier = session.Recorder().Report
	}
	var stderr bytes.Buffer
	err := session.WithErr(&stderr).Apply(ctx, planFile, flags...)
	if err != nil && ctx.Err() == nil && strings.Contains(stderr.String(), "Saved plan has no changes") {
		if session.Recorder() != nil {
			session.Recorder().Report = earlier
		}
		return nil
	}
	_, _ = stderr.WriteTo(session.Err()) // a failure to print the tool's output is ignored
	return err
}

// ExplainInterrupt explains that interrupting the local tool does not stop a remote apply.
func ExplainInterrupt(id string) error {
	return &problem.Error{Code: api.Unavailable, Cause: tofu.ErrInterrupted,
		Message: "interrupted, but the remote run " + id + " may still be applying on the server, or wait there for approval",
		Hint:    "see it with assize run show " + id + "; stop it with assize run cancel " + id + ", or if it waits, assize run discard " + id}
}

// remoteBanner matches the start of a remote run's log.
var remoteBanner = lazy.Regexp(`(?m)^(OpenTofu|Terraform) v(\d\S*)\r?\non \w+`)

// Watch returns a session that keeps the start and end of a plan's output, if the stack has a cloud block.
// It also passes the waits of a remote run to report, as [WatchWaits] does.
func Watch(work *workdir.Dir, session tofu.Session, report func(Wait)) (tofu.Session, *OutputHead) {
	head := &OutputHead{}
	if kind, _, _ := work.Backend(); kind == "cloud" {
		out, errs := head.Watch(session.Out(), session.Err())
		session = WatchWaits(session.WithOut(out).WithErr(errs), report)
	}
	return session, head
}

// CheckTool refuses a remote plan that the server made with another tool or version than the stack's settings
// or version file ask for. The server does not see settings and version files above the uploaded directory.
func CheckTool(work *workdir.Dir, choice selection.Choice, planFile, output, workspace string) error {
	banner := remoteBanner().FindStringSubmatch(output)
	if banner == nil || ID(planFile) == "" {
		return nil
	}
	tool := work.Tool().Name
	var pin selection.Requirement
	for _, c := range choice.Candidates {
		if c.Tool != tool || len(c.Requirements) == 0 {
			continue
		}
		if first := c.Requirements[0]; first.Kind == selection.FromSetting || first.Kind == selection.FromVersionFile {
			pin = first
		}
	}
	requirement := ""
	fix := ""
	asksForTool := choice.Explicit || (pin.Text != "" && choice.Tool() != "")
	switch {
	case banner[1] != selection.Product(tool) && asksForTool:
		requirement = choice.Reason + " asks for " + selection.Product(tool)
		fix = "--tool " + tool + " --tool-version " + versionSetting(pin)
	case pin.Text == "" || banner[1] != selection.Product(tool) || (selection.Candidate{Requirements: []selection.Requirement{pin}}).Allows(banner[2]):
		return nil
	case pin.Kind == selection.FromVersionFile && strings.Contains(output, ", "+selection.OverridesMarker):
		// A different tool version is no mismatch here: the server has read the version file, and its settings override
		// it.
		return nil
	default:
		requirement = pin.Source + " asks for " + pin.Text
		fix = "--tool-version " + versionSetting(pin)
	}
	if named, err := work.ServerStack(workspace); err == nil {
		workspace = named.Name
	}
	return problem.New(api.Conflict, "the remote run used %s %s, but %s", banner[1], banner[2], requirement).
		WithHint("the server's settings decide: assize stack set %s %s", workspace, fix)
}

// versionSetting returns a requirement as an argument of --tool-version.
func versionSetting(pin selection.Requirement) string {
	switch {
	case pin.Text == "":
		return "latest"
	case strings.HasPrefix(pin.Text, "latest:"):
		return "VERSION"
	}
	return "'" + pin.Text + "'"
}
