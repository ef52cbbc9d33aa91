package checkout

import (
	"encoding/json"
	"path/filepath"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/inventory"
	"github.com/assize-iac/assize/internal/plan"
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

func footprintFile(root string, k stack.Key) string {
	return filepath.Join(filepath.Dir(defaultPlanFile(root, k)), footprintName)
}

func defaultPlanFile(root string, k stack.Key) string {
	return planstore.PlanFile(filepath.Join(root, k.Path), k.Instance)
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
	f := readFootprint(j.Config.Root, j.Key)
	f.Stack, f.Edited = j.Key.String(), true
	return j.writeFootprint(f)
}

func (j *Job) writeFootprint(f footprint) error {
	data, _ := json.Marshal(f) // cannot fail: a footprint holds only plain values
	return disk.WriteFile(footprintFile(j.Config.Root, j.Key), data)
}

// readFootprint returns the zero value if the stack has no usable footprint.
func readFootprint(root string, k stack.Key) (f footprint) {
	dir := filepath.Join(root, k.Path)
	name, _ := filepath.Rel(privatedir.Of(dir), footprintFile(root, k))
	data, err := privatedir.ReadFile(dir, name)
	if err != nil || json.Unmarshal(data, &f) != nil || f.Stack != k.String() {
		return footprint{}
	}
	return f
}
