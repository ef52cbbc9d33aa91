package runner

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/preview"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/rootmodule"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/runner/hashing"
)

// evaluatedPlanName is the file in a stack's home that stores a conditional plan.
const evaluatedPlanName = "plan.judged.json"

// A KeptPlan is a stored conditional plan.
type KeptPlan struct {
	Warrant []byte `json:"warrant"`
	Plan    []byte `json:"plan"` // the plan's JSON, with secrets in clear text; nil for a stack that uses encryption

	// Such a stack has the tool's plan file instead, and the copy of the root that it was planned in.
	File   []byte `json:"file,omitempty"`
	Mirror string `json:"mirror,omitempty"`
}

// Keep stores a conditional plan for comparison with the plan made after its upstreams are applied.
// It cannot be applied. warrant is opaque and is returned with it. Both are written atomically,
// readable only by the owner (docs/concepts/warrant.md#files).
func (s *Stack) Keep(p *Planned, warrant []byte) error {
	kept := KeptPlan{Warrant: warrant, Plan: p.Plan.Raw}
	if s.EncryptsState() {
		file, err := os.ReadFile(p.file)
		if err != nil {
			return disk.ReadError(p.file, err)
		}
		kept = KeptPlan{Warrant: warrant, File: file, Mirror: p.mirrorDir()}
	}
	text, err := json.Marshal(kept)
	if err != nil {
		return problem.New(api.Internal, "the plan cannot be written: %w", err)
	}
	return disk.WriteFrom(bytes.NewReader(text), s.evaluatedPlanFile())
}

// Kept returns the stored conditional plan. The error has code [api.NotFound] if there is none.
func (s *Stack) Kept() (kept KeptPlan, err error) {
	path := s.evaluatedPlanFile()
	f, err := disk.OpenRegular(path)
	if errors.Is(err, fs.ErrNotExist) {
		return kept, problem.New(api.NotFound, "there is no conditional plan: %s does not exist", path).WithAction(problem.Plan.Action())
	}
	if err != nil {
		return kept, disk.ReadError(path, err)
	}
	defer f.Close()
	err = json.NewDecoder(io.LimitReader(f, evaluatedPlanMax)).Decode(&kept)
	if err != nil || len(kept.Plan)+len(kept.File) == 0 || len(kept.Warrant) == 0 {
		return KeptPlan{}, problem.New(api.Stale, "%s is not a valid conditional plan", path).WithAction(problem.Plan.Action()) // the content may be a secret
	}
	return kept, nil
}

// RenderKept has the tool read a conditional plan that is stored as a plan file. prepare must
// initialise the directory; it gets the plan's variables unless they are encrypted.
func (s *Stack) RenderKept(ctx context.Context, b api.Binding, prepare func(rootmodule.Values) error) (*plan.Plan, error) {
	kept, err := s.Kept()
	if err != nil {
		return nil, err
	}
	private, err := s.newPrivate()
	if err != nil {
		return nil, err
	}
	defer private.Close()
	file := filepath.Join(private.Path, planName)
	if err := disk.WriteFile(file, kept.File); err != nil {
		return nil, err
	}
	if digest, _ := hashing.File(file); digest != b.Plan {
		return nil, problem.New(api.Stale, "the conditional plan does not match its warrant").WithAction(problem.Plan.Action())
	}

	stored, _ := rootmodule.PlanFileValues(file)
	if err := prepare(stored); err != nil {
		return nil, err
	}
	raw, err := preview.Show(ctx, s.Session, file, kept.Mirror, s.root)
	if err != nil {
		return nil, s.explainEncrypted(err)
	}
	if b.Unit != nil {
		s.SetFormerInputs(b.Unit.FormerInputs)
	}
	return s.decodePlan(raw, plan.Flags{Moves: b.Moves})
}

// evaluatedPlanMax limits the stored file's size: the plan plus a third for base64.
const evaluatedPlanMax = 2 << 30

func (s *Stack) evaluatedPlanFile() string { return filepath.Join(s.homeDir(), evaluatedPlanName) }
