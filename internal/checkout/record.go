package checkout

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/runner/privatedir"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Files in the private directory of the repository's root.
const (
	recordName = "rollout.json"
	lockName   = "rollout.lock"
)

// A record is the stored state of the last rollout. One process holds it at a time.
type record struct {
	cfg  repo.Config
	lock *os.File

	mu      sync.Mutex
	state   api.Rollout
	written time.Time
}

// lockRecord locks the last rollout's record without reading it. The error is [api.Locked] while another
// process holds the lock.
func lockRecord(cfg repo.Config) (*record, error) {
	lock, err := privatedir.Lock(cfg.Root, cfg.PlanOwner.FileName(lockName))
	if problem.Code(err) == api.Locked {
		err = problem.New(api.Locked, "another assize process is running a rollout in %s", cfg.Root).WithHint("wait for it to finish")
	}
	if err != nil {
		return nil, err
	}
	return &record{cfg: cfg, lock: lock}, nil
}

// filePath returns the path of the record's file. It is looked up for each use, because the private directory can be relocated.
func (r *record) filePath() string {
	return filepath.Join(privatedir.Of(r.cfg.Root), r.cfg.PlanOwner.FileName(recordName))
}

func (r *record) close() { r.lock.Close() }

// LastRollout reads the record of the checkout's last rollout without locking it. The error is [api.NotFound]
// if there is no record.
func LastRollout(cfg repo.Config) (api.Rollout, error) {
	data, err := privatedir.ReadFile(cfg.Root, cfg.PlanOwner.FileName(recordName))
	if errors.Is(err, fs.ErrNotExist) {
		err = problem.New(api.NotFound, "no rollout has been planned in this repository").
			WithAction(problem.Plan.Action().Between("", "; to apply a stack's earlier plan, name the stack, as in assize apply KEY"))
	}
	if err != nil {
		return api.Rollout{}, err
	}
	return rollout.Decode(data)
}

// Busy reports whether a process holds the lock on the last rollout's record.
func Busy(cfg repo.Config) bool {
	return privatedir.IsLocked(cfg.Root, cfg.PlanOwner.FileName(lockName))
}

// openOwnRecord locks and reads the last rollout's record if the rollout includes the job's stack, and
// otherwise returns nil. The only error is a failure of [lockRecord].
func (j *Job) openOwnRecord() (*record, error) {
	cfg := j.Config
	// Check that a rollout exists first, because taking the lock would create the private directory.
	if _, err := LastRollout(cfg); err != nil {
		return nil, nil
	}
	r, err := lockRecord(cfg)
	if err != nil {
		return nil, err
	}
	if r.state, err = LastRollout(cfg); err != nil || r.findResult(j.Key).Status == "" {
		r.close()
		return nil, nil
	}
	return r, nil
}

// rolloutVersion returns the ID and version of the checkout's last rollout, if any.
func (j *Job) rolloutVersion() (string, int) {
	if j.record == nil {
		// If the last rollout cannot be read, the empty version makes an apply replan the stack.
		last, _ := LastRollout(j.Config)
		return last.ID, last.Version
	}
	j.record.mu.Lock()
	defer j.record.mu.Unlock()
	return j.record.state.ID, j.record.state.Version
}

func (r *record) isDestroy() bool { return r.state.Kind == api.RolloutDestroy }

// setKept records, for a stack of a destroy rollout, whether the plan last applied to it was an ordinary plan
// instead of a destroy.
func (r *record) setKept(k stack.Key, kept bool) error {
	return r.update(func(all *api.Rollout) {
		all.Kept = slices.DeleteFunc(all.Kept, func(key string) bool { return key == k.String() })
		if kept {
			all.Kept = append(all.Kept, k.String())
		}
	})
}

func (r *record) findResult(k stack.Key) api.StackResult {
	r.mu.Lock()
	defer r.mu.Unlock()
	return rollout.Find(&r.state, k)
}

func (r *record) nextStep(g stack.Graph, k stack.Key, saved *api.Warrant, replan bool) (rollout.Step, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return rollout.NextStep(g, &r.state, k, saved, replan)
}

func (r *record) standsApart(last api.StackResult, saved api.Warrant) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return rollout.StandsApart(&r.state, last, saved)
}

// update changes the record and writes it atomically.
func (r *record) update(change func(*api.Rollout)) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	change(&r.state)
	return r.write()
}

func (r *record) putResult(result api.StackResult) error {
	return r.update(func(all *api.Rollout) { putInWave(all, result) })
}

// putInWave stores a stack's result in the rollout. It keeps the wave that is recorded for the stack, because
// a job does not know its wave.
func putInWave(all *api.Rollout, result api.StackResult) {
	if k, err := stack.ParseKey(result.Stack); err == nil {
		result.Wave = rollout.Find(all, k).Wave
	}
	rollout.Put(all, result)
}

// largeRecord is the number of stacks above which plan results are written in batches.
const largeRecord = 200

// putBatched is putResult for a result that may be lost in a crash. The record of a large rollout is written
// at most once a second.
func (r *record) putBatched(result api.StackResult) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	putInWave(&r.state, result)
	if len(r.state.Stacks) > largeRecord && time.Since(r.written) < time.Second {
		return nil
	}
	return r.write()
}

func (r *record) write() error {
	r.written = time.Now()
	r.state.Counts, r.state.Cost = rollout.Count(r.state.Stacks), rollout.TotalCost(r.state.Stacks)
	text, err := json.MarshalIndent(r.state, "", "  ")
	if err != nil {
		return problem.New(api.Internal, "cannot encode the rollout record: %w", err)
	}
	return disk.WriteFile(r.filePath(), append(text, '\n'))
}
