package checkout

import (
	"encoding/json"
	"maps"
	"path/filepath"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/inventory"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/runner/planstore"
	"github.com/assize-iac/assize/internal/runner/privatedir"
	"github.com/assize-iac/assize/internal/stack"
)

// footprintName has no .json extension. The file exists during the stack's next plan, where a fileset of
// **/*.json in the configuration would list it.
const footprintName = "footprint"

// A footprint records which state and which objects a stack's newest plan involves, without their attribute values.
// The footprint outlives the plan, so that the rollout check knows which other stacks' states are worth reading.
type footprint struct {
	Stack   string      `json:"stack"` // detects a footprint that was copied with another stack's directory
	Run     string      `json:"run"`
	Rollout string      `json:"rollout,omitempty"`
	State   stack.State `json:"state,omitzero"`
	Lineage string      `json:"lineage,omitempty"`
	Edited  bool        `json:"edited,omitempty"` // the state was edited after the plan, for example by an import

	// Awaited is a digest of the inputs with which the last rollout planned the stack. It is kept even if a separate
	// plan of the stack has replaced the rollout's plan.
	Awaited inputsDigest `json:"awaited,omitzero"`

	inventory.Objects
}

func newFootprint(k stack.Key, w api.Warrant, p *plan.Plan) footprint {
	return footprint{Stack: k.String(), Run: w.Run, Rollout: w.Binding.Rollout, Lineage: w.Binding.State.Lineage, Objects: inventory.ObjectsOfPlan(p)}
}

func footprintFile(cfg repo.Config, k stack.Key) string {
	return fileBesidePlan(cfg, k, footprintName)
}

// fileBesidePlan returns the path of a file that belongs to the same stack and owner as [defaultPlanFile].
func fileBesidePlan(cfg repo.Config, k stack.Key, name string) string {
	return filepath.Join(filepath.Dir(defaultPlanFile(cfg, k)), cfg.PlanOwner.FileName(name))
}

func defaultPlanFile(cfg repo.Config, k stack.Key) string {
	return planstore.PlanFile(filepath.Join(cfg.Root, k.Path), k.Instance, cfg.PlanOwner)
}

func (j *Job) saveFootprint(r PlanResult) error {
	f := newFootprint(j.Key, r.Warrant, r.Plan)
	f.State, f.Awaited = r.states.State, r.awaited
	if !j.standalone {
		f.Awaited = digestInputs(r.Warrant.Binding)
	}
	return j.writeFootprint(f)
}

// NoteStateEdit marks the stack's footprint as outdated. Call it before changing the state without a plan, as an import does.
func (j *Job) NoteStateEdit() error {
	f := readFootprint(j.Config, j.Key)
	f.Stack, f.Edited = j.Key.String(), true
	return j.writeFootprint(f)
}

func (j *Job) writeFootprint(f footprint) error {
	data, _ := json.Marshal(f) // cannot fail: a footprint holds only plain values
	return disk.WriteFile(footprintFile(j.Config, j.Key), data)
}

// readFootprint returns the zero value if the stack has no usable footprint.
func readFootprint(cfg repo.Config, k stack.Key) (f footprint) {
	dir := filepath.Join(cfg.Root, k.Path)
	name, _ := filepath.Rel(privatedir.Of(dir), footprintFile(cfg, k))
	data, err := privatedir.ReadFile(dir, name)
	if err != nil || json.Unmarshal(data, &f) != nil || f.Stack != k.String() {
		return footprint{}
	}
	return f
}

// readOtherFootprint returns the footprint that the checkout's other user has left. Its plan is never applied
// in this user's name, but it tells as much about the stack's state.
func readOtherFootprint(cfg repo.Config, k stack.Key) footprint {
	cfg.PlanOwner = cfg.PlanOwner.Other()
	return readFootprint(cfg, k)
}

// listObjects returns every object that the plan involves.
func (f *footprint) listObjects() []string {
	return slices.AppendSeq(slices.Concat(f.Kept, f.Imported, f.Forgotten), maps.Keys(f.Destroyed))
}
