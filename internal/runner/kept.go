package runner

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"path/filepath"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/problem"
)

// evaluatedPlanName is the file in a stack's home that stores a conditional plan.
const evaluatedPlanName = "plan.judged.json"

// An evaluatedPlan is a stored conditional plan, with both documents verbatim.
type evaluatedPlan struct {
	Warrant []byte `json:"warrant"`
	Plan    []byte `json:"plan"`
}

// Keep stores a conditional plan for comparison with the plan made after its upstreams are applied.
// It cannot be applied. warrant is opaque and is returned with it. Both are written atomically,
// readable only by the owner (docs/concepts/warrant.md#files).
func (s *Stack) Keep(p *Planned, warrant []byte) error {
	text, err := json.Marshal(evaluatedPlan{Warrant: warrant, Plan: p.Plan.Raw})
	if err != nil {
		return problem.New(api.Internal, "the plan cannot be written: %w", err)
	}
	return writePrivateFile(bytes.NewReader(text), s.evaluatedPlanFile())
}

// Kept returns the stored plan JSON, with secrets in clear text, and the warrant. The error has
// code [api.NotFound] if none is stored.
func (s *Stack) Kept() (raw, warrant []byte, err error) {
	path := s.evaluatedPlanFile()
	f, err := openRegular(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil, problem.New(api.NotFound, "there is no conditional plan: %s does not exist", path).WithAction(problem.Plan.Action())
	}
	if err != nil {
		return nil, nil, readError(path, err)
	}
	defer f.Close()
	var j evaluatedPlan
	if err := json.NewDecoder(io.LimitReader(f, evaluatedPlanMax)).Decode(&j); err != nil || len(j.Plan) == 0 || len(j.Warrant) == 0 {
		return nil, nil, problem.New(api.Stale, "%s is not a valid conditional plan", path).WithAction(problem.Plan.Action()) // the content may be a secret
	}
	return j.Plan, j.Warrant, nil
}

// evaluatedPlanMax limits the stored file's size: the plan plus a third for base64.
const evaluatedPlanMax = 2 << 30

func (s *Stack) evaluatedPlanFile() string { return filepath.Join(s.homeDir(), evaluatedPlanName) }
