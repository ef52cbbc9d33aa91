package checkout

import (
	"context"
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/runner/privatedir"
	"github.com/assize-iac/assize/internal/state/statemove"
)

const (
	// appliedMovesName is the file, in the root's private directory, with the moves that the checkout has applied.
	appliedMovesName = "moves"
	// appliedMovesMax is the number of applies that the file of applied moves keeps. Older applies are dropped.
	appliedMovesMax = 1000
)

// An arrival records one apply that moved objects from other stacks into the applied stack.
type arrival struct {
	Moves   []api.StateMove   `json:"moves"`
	Commit  string            `json:"commit"`
	At      time.Time         `json:"at"`
	Backend statemove.Backend `json:"backend,omitzero"`
}

func readArrivals(root string) (all []arrival) {
	if data, err := privatedir.ReadFile(root, appliedMovesName); err == nil {
		_ = json.Unmarshal(data, &all) // a damaged file counts as empty, and the next move replaces it
	}
	return all
}

func listAppliedMoves(root string) (applied []repo.AppliedMove) {
	for _, a := range slices.Backward(readArrivals(root)) {
		position := fmt.Sprintf("moved on %s, as recorded in .assize/%s", a.At.Format(time.DateOnly), appliedMovesName)
		for _, m := range a.Moves {
			applied = append(applied, repo.AppliedMove{Entry: statemove.EntryOf(m, position), Backend: a.Backend})
		}
	}
	return applied
}

// recordMoves adds the moves into the job's stack to the checkout's file of applied moves. It is called before the apply.
func (j *Job) recordMoves(ctx context.Context, b api.Binding) error {
	a := arrival{Commit: b.Commit, At: j.driver.Now()}
	a.Moves = slices.DeleteFunc(statemove.WithoutAddresses(b.Moves), func(m api.StateMove) bool { return m.Destination != j.Key.String() })
	if len(a.Moves) == 0 {
		return nil
	}
	moves, err := j.driver.listMoves(ctx, j.Config, j.freshness.Ref)
	if err != nil {
		return err
	}
	if a.Backend, err = moves.FindCurrentBackend(ctx, j.Key.String()); err != nil {
		return err
	}

	lock, err := privatedir.Lock(j.Config.Root, appliedMovesName+".lock")
	if err != nil {
		return err
	}
	defer lock.Close()
	all := append(readArrivals(j.Config.Root), a)
	data, _ := json.Marshal(all[max(0, len(all)-appliedMovesMax):]) // cannot fail: arrivals hold only plain values
	return disk.WriteFile(filepath.Join(privatedir.Of(j.Config.Root), appliedMovesName), data)
}
