package servercmd

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/convert/origin"
	"github.com/assize-iac/assize/internal/state"
	"github.com/assize-iac/assize/internal/support/problem"
)

// An importResult is the import result of one state.
type importResult struct {
	Stack  string `json:"stack"`
	Source string `json:"source"`
	// Outcome is "imported", "there already", "none yet", "would be imported", "refused" or "failed".
	Outcome string `json:"outcome"`
	Serial  int64  `json:"serial"`
	Lineage string `json:"lineage,omitempty"`
	Error   string `json:"error,omitempty"`
	err     error
}

// importAll imports states concurrently and reports each result as soon as it is known. A failure does
// not stop the other imports.
func (g *globals) importAll(ctx context.Context, im *stateImport, all []importItem) []importResult {
	p := command.NewProgress(g.Err, g.Out, "states")
	defer p.Stop()
	bar := &importBar{total: len(all), show: p.UpdateStep}
	p.StartStep(bar.text())
	out := p.WrapWriter(g.Out)
	results := make([]importResult, len(all))
	slots := make(chan struct{}, im.parallel)
	var print sync.Mutex
	var running sync.WaitGroup
	for i, w := range all {
		slots <- struct{}{}
		running.Go(func() {
			defer func() { <-slots }()
			results[i] = im.importState(ctx, w, bar)
			bar.finishOne()
			if !im.JSON {
				print.Lock()
				defer print.Unlock()
				fmt.Fprintln(out, results[i].resultLine())
			}
		})
	}
	running.Wait()
	return results
}

// An importBar shows an import's progress.
type importBar struct {
	total int
	done  atomic.Int64
	bytes atomic.Int64
	show  func(string)
}

// barWidth is the width of the progress bar in characters.
const barWidth = 20

func (b *importBar) text() string {
	done := int(b.done.Load())
	full := barWidth * done / max(b.total, 1)
	return fmt.Sprintf("importing [%s%s] %d/%d, %.1f MB", strings.Repeat("#", full), strings.Repeat(".", barWidth-full),
		done, b.total, float64(b.bytes.Load())/1e6)
}

func (b *importBar) finishOne() {
	b.done.Add(1)
	b.show(b.text())
}

// Write adds the bytes that were read from a source to the progress bar's total.
func (b *importBar) Write(data []byte) (int, error) {
	b.bytes.Add(int64(len(data)))
	b.show(b.text())
	return len(data), nil
}

// importState imports one state.
func (im *stateImport) importState(ctx context.Context, w importItem, bar *importBar) importResult {
	result := importResult{Stack: w.stack, Source: w.Source}
	if err := ctx.Err(); err != nil {
		return result.withError(problem.New(api.Limited, "the import was interrupted").WithHint("run the command again"))
	}
	local, err := w.Spool(ctx, bar)
	if errors.Is(err, origin.ErrNone) {
		result.Outcome = "none yet"
		return result
	}
	if err != nil {
		return result.withError(err)
	}
	defer local.File.Close()
	result.Serial, result.Lineage = local.Serial, local.Lineage
	if result.Outcome, err = im.storeState(ctx, w, local); err != nil {
		return result.withError(err)
	}
	return result
}

func (i importResult) withError(err error) importResult {
	i.Outcome, i.Error, i.err = "failed", err.Error(), err
	if command.ProblemExitCodes[problem.Code(err)] == command.ExitRefused {
		i.Outcome = "refused"
	}
	return i
}

// storeState uploads a state as its stack's current version, and creates the stack if necessary. In a dry run, it
// only reports the outcome.
func (im *stateImport) storeState(ctx context.Context, w importItem, local origin.Spooled) (outcome string, err error) {
	local.Force = im.force
	s, head, err := im.findStackHead(ctx, w.stack)
	if err != nil {
		return "", err
	}
	decision, reason := state.CheckWrite(head, local.Write, false)
	switch {
	case decision == state.Replay:
		return "there already", nil
	case decision == state.Refuse:
		refusal := reason.Refusal(head, local.Write)
		return "", problem.New(refusal.Code, "%s", refusal.Message).WithHint("check which state is correct; use --force to overwrite the server's")
	case im.dryRun:
		return "would be imported", nil
	}
	if s.ID == "" {
		if s, err = im.createStack(ctx, w.stack); err != nil {
			return "", err
		}
	}
	var version v1.StateVersion
	err = im.Ask(ctx, v1.ImportState{Stack: s.ID, Source: w.Source, MD5: local.MD5, Force: im.force, Body: local.File}, &version)
	return "imported", err
}

// findStackHead returns a stack and its current state version. The stack has no ID if it does not exist yet, and the version
// is nil if there is no state.
func (im *stateImport) findStackHead(ctx context.Context, name string) (v1.Stack, *state.Head, error) {
	s, err := im.stackNamed(ctx, im.Organisation, name)
	if err != nil && problem.Code(err) == api.NotFound {
		return v1.Stack{}, nil, nil
	}
	if err != nil {
		return s, nil, err
	}
	var current v1.StateVersion
	err = im.Ask(ctx, v1.CurrentState{Stack: s.ID}, &current)
	if err != nil && problem.Code(err) == api.NotFound {
		return s, nil, nil
	}
	return s, &state.Head{Serial: current.Serial, Lineage: current.Lineage, MD5: current.MD5}, err
}

// createStack creates a stack, tolerating concurrent creation.
func (im *stateImport) createStack(ctx context.Context, name string) (v1.Stack, error) {
	var s v1.Stack
	err := im.Ask(ctx, v1.CreateStack{Organisation: im.Organisation, Name: name}, &s)
	if err != nil && problem.Code(err) == api.Conflict {
		return im.stackNamed(ctx, im.Organisation, name)
	}
	return s, err
}
