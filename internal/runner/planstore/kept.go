package planstore

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"io/fs"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/support/problem"
)

// PreviewName is the file in a stack's private directory that stores a conditional plan: a preview that assumes
// the planned outputs of upstream stacks.
const PreviewName = "plan.judged.json"

// A KeptPlan is a stored conditional plan: a preview that is later compared with the real plan, and never applied.
type KeptPlan struct {
	Warrant []byte `json:"warrant"`
	Plan    []byte `json:"plan"` // the plan's JSON, with secrets in clear text; nil for a stack that uses encryption

	Outside plan.Outside `json:"outside,omitzero"` // the secrets that Plan does not mark, in clear text too

	// A stack that uses encryption stores File, the tool's plan file, instead of the JSON.
	// Mirror is the path of the copy of the root in which that plan was made.
	File   []byte `json:"file,omitempty"`
	Mirror string `json:"mirror,omitempty"`
}

// Keep stores a conditional plan, readable only by the owner.
func (s *Store) Keep(kept KeptPlan) error {
	text, err := json.Marshal(kept)
	if err != nil {
		return problem.New(api.Internal, "the plan cannot be written: %w", err)
	}
	return disk.WriteFrom(bytes.NewReader(text), s.evaluatedPlanFile())
}

// Kept returns the stored conditional plan. The error has code [api.NotFound] if there is none.
func (s *Store) Kept() (kept KeptPlan, err error) {
	path := s.evaluatedPlanFile()
	f, err := disk.OpenRegular(path)
	if errors.Is(err, fs.ErrNotExist) {
		return kept, problem.New(api.NotFound, "there is no conditional plan: %s does not exist", path).WithAction(problem.Plan.Action())
	}
	if err != nil {
		return kept, disk.ReadError(path, err)
	}
	defer f.Close()
	decoder := json.NewDecoder(io.LimitReader(f, evaluatedPlanMax))
	decoder.UseNumber()
	err = decoder.Decode(&kept)
	if err != nil || len(kept.Plan)+len(kept.File) == 0 || len(kept.Warrant) == 0 {
		// The decoder's error is dropped, because it may quote a secret.
		return KeptPlan{}, problem.New(api.Stale, "%s is not a valid conditional plan", path).WithAction(problem.Plan.Action())
	}
	return kept, nil
}

// evaluatedPlanMax limits the stored file's size: the plan plus a third for base64.
const evaluatedPlanMax = 2 << 30

func (s *Store) evaluatedPlanFile() string { return s.work.OwnerFile(PreviewName) }
