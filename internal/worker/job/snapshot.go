package job

import (
	"bytes"
	"context"
	"encoding/json"
	"io/fs"
	"sync"
	"time"

	"github.com/assize-iac/assize/internal/support/retry"
)

const (
	// snapshotPoll is how often the local backend's file is checked during an apply.
	snapshotPoll = time.Second
	// snapshotPause follows each upload, because the tool may write its file for every resource.
	snapshotPause = 5 * time.Second
)

// A stateStamp holds the fields that a state file has in clear text even if it is encrypted.
type stateStamp struct {
	Serial     int64  `json:"serial"`
	Lineage    string `json:"lineage"`
	Encryption string `json:"encryption_version"`
}

// readStamp returns the zero stamp for a file that is empty or only partly written.
func readStamp(state []byte) (stamp stateStamp) {
	if json.Unmarshal(state, &stamp) != nil {
		return stateStamp{}
	}
	return stamp
}

// uploadSnapshots uploads the local backend's state as the tool writes it, so that the state outlives a lost runner. It
// continues until stop is called, which waits for an upload in progress.
func (ph *applyPhase) uploadSnapshots() (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var watching sync.WaitGroup
	if ph.local.path != "" {
		watching.Go(func() { ph.watchLocalState(ctx) })
	}
	return func() {
		cancel()
		watching.Wait()
	}
}

func (ph *applyPhase) watchLocalState(ctx context.Context) {
	serial := readStamp(ph.local.before).Serial
	var seen fs.FileInfo
	for retry.Sleep(ctx, snapshotPoll) {
		info, err := ph.tree.Stat(ph.local.path)
		if err != nil || seen != nil && info.Size() == seen.Size() && info.ModTime().Equal(seen.ModTime()) {
			continue
		}
		state, stable := ph.readSnapshot()
		if !stable {
			continue
		}
		seen = info
		stamp := readStamp(state)
		if stamp.Serial <= serial {
			continue
		}
		if ph.postState(state) != nil {
			return // storeLocalState tries again with the final state, and reports the error
		}
		serial, ph.local.uploaded = stamp.Serial, stamp
		retry.Sleep(ctx, snapshotPause)
	}
}

// readSnapshot reads the state file twice. The tool rewrites it in place, so one read could mix two versions.
func (ph *applyPhase) readSnapshot() (state []byte, stable bool) {
	state, err := readFile(ph.tree, ph.local.path)
	if err != nil {
		return nil, false
	}
	again, err := readFile(ph.tree, ph.local.path)
	return state, err == nil && bytes.Equal(state, again)
}
