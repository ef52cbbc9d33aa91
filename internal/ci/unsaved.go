package ci

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/support/problem"
)

// UnsavedStates keeps the states that the tool could not write to their backends. Each is encrypted,
// and has a ref of its own on origin, so that it can be deleted (docs/reference/ci.md#unsaved-states).
type UnsavedStates struct {
	Job     *Job
	History *History
	Key     string // the encryption key, the same as for a [PlanFile]
	Dir     string // the directory for a second copy of each state, in case the push fails
}

func (u UnsavedStates) ref(id string) string { return u.History.refs + "unsaved/" + id }

func (u UnsavedStates) copyPath(id string) string {
	return filepath.Join(u.Dir, "unsaved-"+filepath.Base(id)+".age")
}

// RecoverHint returns the next step for a stack with an unsaved state.
func (j *Job) RecoverHint(key string) string {
	line := "assize ci recover " + problem.ShellWord(key) + " --branch " + problem.ShellWord(j.Branch)
	if j.Dir != "." {
		line += " -C " + problem.ShellWord(j.Dir)
	}
	return "restore it with a manual run that sets recover, and stacks to " + key + " (`" + line + "`); then run the pipeline again"
}

// Keep stores a state file that the tool could not write to its backend and left in a stack's directory, and puts the
// stack on hold. If state is not nil, it stands for the content of the file.
func (u UnsavedStates) Keep(ctx context.Context, rolloutID, key, file string, state []byte) error {
	// Derive the ID from the file and not the stack, because all instances of a directory see the same files.
	id := fmt.Sprintf("%.8x", sha256.Sum256([]byte(rolloutID+file)))
	stored := u.store(ctx, id, file, state)
	held := u.Job.UpdateRecord(ctx, u.History, func() (rollout.PipelineRecord, error) {
		return u.History.Record.Edit([]string{key}, func(p *rollout.StackProgress) {
			p.Pending, p.Unsaved = true, slices.Compact(append(p.Unsaved, id))
		}), nil
	})
	return errors.Join(stored, held)
}

func (u UnsavedStates) store(ctx context.Context, id, file string, state []byte) (err error) {
	if state == nil {
		if state, err = os.ReadFile(file); err != nil {
			return err
		}
	}
	encrypted, err := EncryptState(state, u.Key)
	if err != nil {
		return err
	}

	copied := os.WriteFile(u.copyPath(id), encrypted, 0o644)
	for range pushAttempts {
		if err = u.Job.pusher().PushFile(ctx, u.ref(id), encrypted); err == nil {
			return nil
		}
	}
	return errors.Join(err, copied)
}

// EncryptState compresses a state and encrypts it with the key of a [PlanFile].
func EncryptState(state []byte, key string) ([]byte, error) {
	var encrypted bytes.Buffer
	err := encrypt(&encrypted, key, func(w io.Writer) error {
		_, err := w.Write(state)
		return err
	})
	return encrypted.Bytes(), err
}

// Read returns the unsaved states that hold a stack, by ID.
func (u UnsavedStates) Read(ctx context.Context, key string) (map[string][]byte, error) {
	states := map[string][]byte{}
	for _, id := range u.History.Record.Of(key).Unsaved {
		encrypted, err := os.ReadFile(u.copyPath(id))
		if err != nil {
			encrypted, err = u.Job.Checkout.FetchFile(ctx, u.ref(id))
		}
		if err != nil {
			return nil, problem.New(api.Unavailable, "cannot fetch the unsaved state: %w", err).WithHint("take %s from the artifacts of the failed job", u.copyPath(id))
		}

		plain, err := decrypt(bytes.NewReader(encrypted), u.Key)
		if err == nil {
			states[id], err = io.ReadAll(plain)
		}
		if err != nil {
			return nil, problem.New(api.Refused, "cannot decrypt the unsaved state: %w", err).WithHint("use the %s that the failed job had", KeyVariable)
		}
	}
	return states, nil
}

// Choose returns the ID of the unsaved state that is a later version of a stack's current state, or "" if that is
// uncertain. There may be several, because the tool does not say which instance of a directory has left a state file.
func (u UnsavedStates) Choose(states map[string][]byte, current []byte) string {
	lineage := lineageOf(current)
	var found []string
	for id, state := range states {
		alone := len(states) == 1 && len(u.holders(id)) == 1
		if alone || lineage != "" && lineage == lineageOf(state) {
			found = append(found, id)
		}
	}
	if len(found) != 1 {
		return ""
	}
	return found[0]
}

func lineageOf(state []byte) string {
	var header struct{ Lineage string }
	_ = json.Unmarshal(state, &header) // a missing state has no lineage
	return header.Lineage
}

func (u UnsavedStates) holders(id string) []string {
	r := u.History.Record
	return slices.DeleteFunc(r.Keys(), func(key string) bool { return !slices.Contains(r.Of(key).Unsaved, id) })
}

// Release ends the hold on a stack, and deletes its unsaved states unless they also hold another stack. restored is the
// ID of the unsaved state that has become the stack's state, or "".
func (u UnsavedStates) Release(ctx context.Context, key, restored string) error {
	ids := u.History.Record.Of(key).Unsaved
	err := u.Job.UpdateRecord(ctx, u.History, func() (rollout.PipelineRecord, error) {
		r := u.History.Record.Edit(u.holders(restored), func(p *rollout.StackProgress) {
			p.Unsaved = slices.DeleteFunc(p.Unsaved, func(id string) bool { return id == restored })
		})
		return r.Edit([]string{key}, func(p *rollout.StackProgress) { p.Unsaved = nil }), nil
	})
	for _, id := range ids {
		if err == nil && len(u.holders(id)) == 0 {
			err = u.Job.pusher().DeleteRef(ctx, u.ref(id))
		}
	}
	return err
}
