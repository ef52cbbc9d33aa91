package runner

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/gate"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/runner/workdir"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu"
)

// VerifyUpstream reads the upstream states that p has read, and returns the current digests of the outputs
// that the configuration uses. If a digest differs from the plan's, the error is a [run.RefusedError].
func (s *Stack) VerifyUpstream(ctx context.Context, v *Saved, p *plan.Plan) (map[string]string, error) {
	planned := v.binding
	reads, err := plan.StateReads(p.Raw)
	reads = slices.DeleteFunc(reads, func(r plan.StateRead) bool { return r.Outputs == nil })
	if err != nil || len(reads) == 0 {
		return s.Passed.Digests(planned.Salt), err
	}
	s.Work.ReportStep("reading upstream outputs")
	var digests map[string]string
	current, err := s.readDirectly(ctx, v, reads)
	if err == nil {
		digests, err = s.Binder.HashOutputs(current, planned.Salt)
	}
	// The outputs are read with a plan if the direct read failed, or if they differ and the saved plan had flags such
	// as -target, with which it may hold old values that it did not read.
	if err != nil || (len(narrowingFlags(planned)) > 0 && !maps.Equal(digests, planned.Outputs)) {
		if current, err = s.readByPlanning(ctx, v, p); err == nil {
			current = slices.DeleteFunc(current, func(c plan.StateRead) bool {
				return !slices.ContainsFunc(reads, func(r plan.StateRead) bool { return r.Address == c.Address })
			})
			digests, err = s.Binder.HashOutputs(current, planned.Salt)
		}
	}
	if err == nil || ctx.Err() != nil {
		return digests, cmp.Or(err, run.Refuse(gate.CompareOutputs(planned.Outputs, digests)))
	}
	var addresses []string
	for _, r := range reads {
		addresses = append(addresses, p.RedactAddress(r.Address))
	}
	const advice = "give the apply read access to the upstream states"
	refusal := problem.Notice{What: "upstream", Message: fmt.Sprintf("cannot verify the outputs of %s: %v", strings.Join(addresses, ", "), err)}.
		WithAction(problem.Plan.Action().Between(advice+", or run ", ""))
	return nil, run.RefuseWithAdvice(refusal, advice)
}

// narrowingFlags returns the flags with which a plan may not have read every data source.
func narrowingFlags(b api.Binding) []string {
	return tofu.Options(b.Flags).Without(tofu.MinimalRefresh)
}

// readDirectly reads upstream states with a generated configuration, which needs no init and loads no
// provider. It fails for tfe_outputs, encrypted states and backends that depend on the stack's directory.
func (s *Stack) readDirectly(ctx context.Context, v *Saved, reads []plan.StateRead) ([]plan.StateRead, error) {
	blocks := map[string]any{}
	arguments := map[string]any{}
	for i, r := range reads {
		if r.Type != "terraform_remote_state" {
			return nil, errors.ErrUnsupported
		}
		name := "r" + strconv.Itoa(i)
		arguments[name] = map[string]any{"backend": r.Backend, "config": s.Work.ResolveBackend(r.Backend, r.Config), "workspace": r.Workspace, "defaults": r.Defaults}
		block := map[string]string{}
		for _, key := range []string{"backend", "config", "workspace", "defaults"} {
			block[key] = "${var.assize_reads." + name + "." + key + "}"
		}
		blocks[name] = block
	}
	// The arguments are passed as a variable's default, which JSON syntax takes literally, so that no value is read as
	// a template.
	config, err := json.Marshal(map[string]any{
		"variable": map[string]any{"assize_reads": map[string]any{"default": arguments}},
		"data":     map[string]any{"terraform_remote_state": blocks},
	})
	session := s.Session().WithDir(filepath.Join(v.Scratch.Path, "upstream")).WithVariables(nil).WithErr(io.Discard)
	session = session.WithEnv("TF_DATA_DIR=", stack.WorkspaceVariable+"=")
	if err != nil {
		return nil, err
	}
	if err := os.MkdirAll(session.Dir(), 0o700); err != nil {
		return nil, err
	}
	if err := os.WriteFile(filepath.Join(session.Dir(), workdir.ConfigName), config, 0o600); err != nil {
		return nil, err
	}
	found, err := planReads(ctx, session, v, nil)
	if err != nil {
		return nil, err
	}
	current := slices.Clone(reads)
	for i := range current {
		j := slices.IndexFunc(found, func(r plan.StateRead) bool { return r.Name == "r"+strconv.Itoa(i) })
		if j < 0 {
			return nil, errors.ErrUnsupported
		}
		current[i].Outputs = found[j].Outputs
	}
	return current, nil
}

// readByPlanning reads upstream states with a throwaway plan of the stack itself.
func (s *Stack) readByPlanning(ctx context.Context, v *Saved, p *plan.Plan) ([]plan.StateRead, error) {
	args := narrowingFlags(v.binding)
	if len(args) == 0 || !s.Spec.NeedsRefresh(p.Flags, v.binding.State) {
		args = append(args, "-refresh=false")
	}
	if len(p.Variables) > 0 {
		file := filepath.Join(v.Scratch.Path, "planned.tfvars.json")
		values, err := json.Marshal(p.Variables)
		if err != nil {
			return nil, disk.WriteError(file, err)
		}
		if err := os.WriteFile(file, values, 0o600); err != nil {
			return nil, disk.WriteError(file, err)
		}
		args = append(args, "-var-file="+file)
	}
	return planReads(ctx, s.Session(), v, args)
}

func planReads(ctx context.Context, session tofu.Session, v *Saved, args []string) ([]plan.StateRead, error) {
	file := filepath.Join(v.Scratch.Path, "upstream.tfplan")
	session = session.WithOut(io.Discard)
	if _, err := session.Plan(ctx, file, append(args, "-lock=false")); err != nil {
		return nil, err
	}
	raw, err := session.Show(ctx, file)
	if err != nil {
		return nil, err
	}
	return plan.StateReads(raw)
}

// ObservedStates returns the state that the stack really uses and the upstream states that a
// plan really read, for comparison with the dependency graph.
func (s *Stack) ObservedStates(p *Planned) (o stack.Observed) {
	o.State = s.Work.InitialisedState()
	o.Reads = s.Work.LocateReads(p.Reads)
	o.Incomplete = len(narrowingFlags(p.Binding)) > 0 || len(o.Reads) < len(p.Reads)
	previous, _ := tofu.ReadPreviousState(p.File()) // an error is ignored, because the tool has just read the plan file
	o.StoredReads = s.StoredReads(previous)
	return o
}

// StoredReads returns the upstream states that the data sources in a state file have read.
func (s *Stack) StoredReads(state []byte) []stack.State {
	return s.Work.LocateReads(plan.StoredReads(state))
}

// FormerReads is [Stack.StoredReads] for the states that the run has read so far.
func (s *Stack) FormerReads() []stack.State { return s.Work.LocateReads(s.Secrets.StoredReads()) }
