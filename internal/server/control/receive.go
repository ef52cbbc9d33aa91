package control

import (
	"context"
	"crypto/md5" // the checksum that the state protocol requires
	"encoding/hex"
	"errors"
	"io"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/state"
	"github.com/assize-iac/assize/internal/support/problem"
)

// receivedState is a stored state upload with its parsed metadata.
type receivedState struct {
	state.Contents
	digest string
	size   int64
	md5    string
	broken bool // the upload is not a JSON object
}

// checkMD5 returns the reason to reject the state: its MD5 differs from the announced MD5, or it cannot be parsed. It
// returns "" for a valid state.
func (r receivedState) checkMD5(announced string) state.Reason {
	switch {
	case announced != "" && announced != r.md5:
		return state.Hash
	case r.broken:
		return state.Content
	}
	return state.Fits
}

// completeWrite fills in w from the content, for clients that send no metadata. Content with missing or
// invalid metadata is not a state.
func (r *receivedState) completeWrite(w state.Write) state.Write {
	r.broken = r.broken || r.Serial == nil
	if r.Serial != nil {
		w.Serial = *r.Serial
	}
	w.Lineage = r.Lineage
	if w.MD5 == "" {
		w.MD5 = r.md5
	}
	r.broken = r.broken || w.Check() != nil
	return w
}

// receiveState streams a state into an artifact and parses it on the way, using little memory. The
// artifact is not referenced yet.
func (c *Control) receiveState(ctx context.Context, stack string, body io.Reader, most int64) (receivedState, error) {
	claim := c.startClaim(ctx) // so that a database from before this state finds the store ahead
	sum := md5.New()
	read, write := io.Pipe()
	type skimmed struct {
		contents state.Contents
		err      error
	}
	done := make(chan skimmed, 1)
	go func() {
		contents, err := state.Read(read)
		_, _ = io.Copy(io.Discard, read) // drain the pipe, so that storing the rest of the state does not block
		done <- skimmed{contents, err}
	}()
	name, size, err := c.addArtifact(ctx, stateKind, stack, io.TeeReader(&limit{from: body, left: most, over: TooLarge()}, io.MultiWriter(sum, write)))
	write.Close()
	s := <-done
	<-claim // its failure must not lose the state, and the next renewal makes up for it
	if err == nil {
		err = c.labelStack(ctx, stack)
	}
	if err != nil {
		return receivedState{}, err
	}
	return receivedState{Contents: s.contents, digest: name.Digest, size: size, md5: hex.EncodeToString(sum.Sum(nil)), broken: s.err != nil}, nil
}

// TooLarge returns the error for a state that exceeds the size limit.
func TooLarge() error {
	return problem.New(api.TooLarge, "state exceeds the size limit: %d MiB as an upload, %d MiB inline", StateMax>>20, InlineMax>>20).
		WithHint("use the upload URL instead of inline state; if it is still too large, split the stack")
}

const (
	// heavyMax is how many large requests may be in memory at once.
	heavyMax = 2
	// heavyTime is how long a large request waits for a free slot.
	heavyTime = 10 * time.Second
)

// Heavy waits until a large request may be read into memory; release admits the next one. A caller
// that waits too long is told to retry.
func (c *Control) Heavy(ctx context.Context) (release func(), err error) {
	ctx, cancel := context.WithTimeout(ctx, heavyTime)
	defer cancel()
	select {
	case c.heavy <- struct{}{}:
		return func() { <-c.heavy }, nil
	case <-ctx.Done():
		return nil, problem.New(api.Limited, "too many large requests at once").WithHint("try again, or use the upload URL instead of inline state")
	}
}

// A limit is a reader of at most a fixed number of bytes. If there are more, it returns the error in its field over
// instead of EOF. Its errors are safe to show to clients.
type limit struct {
	from io.Reader
	left int64
	over error
}

func (l *limit) Read(p []byte) (int, error) {
	n, err := l.from.Read(p)
	l.left -= int64(n)
	if l.left < 0 {
		return 0, l.over
	}
	if err != nil && !errors.Is(err, io.EOF) {
		err = problem.New(api.Invalid, "incomplete upload; nothing was changed: %w", err).WithHint("retry the upload")
	}
	return n, err
}
