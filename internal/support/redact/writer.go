package redact

import (
	"errors"
	"io"
)

// pieceMax is the chunk size for large writes, in bytes.
const pieceMax = 32 << 10

// A Writer forwards its input with the secrets of its set redacted. The output does not depend on
// how the input is split into writes. It is not safe for concurrent use.
type Writer struct {
	set    *Set
	to     io.Writer
	lines  *lineWriter // the same as to, if the set masks lines
	at     int32       // the tree node of the longest prefix of a secret with which the stream ends so far
	held   []byte      // bytes that may still become part of a secret
	found  []span      // the ranges of the secrets in held, in order; they do not overlap
	out    []byte      // output buffer, reused
	closed error       // the error that further writes return
	silent bool        // a secret was found for which no mask is safe, so nothing more is written
}

// A span is the range of one secret, or of several overlapping secrets, in a Writer's held bytes. If a span starts at a
// negative offset, its mask has already been written.
type span struct{ from, to int }

// Writer returns a writer to w. Close must be called to flush held bytes.
func (s *Set) Writer(w io.Writer) *Writer {
	if s.newLineMask == nil {
		return &Writer{set: s, to: w}
	}
	lines := &lineWriter{to: w, mask: s.newLineMask()}
	return &Writer{set: s, to: lines, lines: lines}
}

// Write consumes p, and forwards all bytes that can no longer become part of a secret. Errors come from the underlying
// writer and are permanent.
func (w *Writer) Write(p []byte) (int, error) {
	for rest := p; len(rest) > 0 && w.closed == nil; {
		n := min(len(rest), pieceMax)
		w.searchChunk(rest[:n])
		w.closed = w.releaseBytes(len(w.held) - int(w.set.tree.nodes[w.at].depth))
		rest = rest[n:]
	}
	if w.closed != nil {
		return 0, w.closed
	}
	return len(p), nil
}

// Close flushes the held bytes: at the end of the stream, a secret's prefix is ordinary text. It
// does not close the underlying writer.
func (w *Writer) Close() error {
	if errors.Is(w.closed, io.ErrClosedPipe) {
		return nil
	}
	err := w.closed
	if err == nil {
		err = w.releaseBytes(len(w.held))
	}
	if err == nil && w.lines != nil {
		err = w.lines.releaseBytes(len(w.lines.held))
	}
	w.closed = io.ErrClosedPipe
	return err
}

// searchChunk adds a piece of the stream to the held bytes, and finds the secrets that end in that piece.
func (w *Writer) searchChunk(piece []byte) {
	start := len(w.held)
	w.held = append(w.held, piece...)
	if len(w.set.tree.nodes) == 1 {
		return
	}
	root := &w.set.tree.rows[0]
	for i, letter := range piece {
		if w.at == 0 && root[letter] == 0 { // most bytes start no secret
			continue
		}
		w.at = w.set.tree.nextNode(w.at, letter)
		if n := int(w.set.tree.nodes[w.at].match); n > 0 {
			w.addMatch(span{start + i + 1 - n, start + i + 1})
		}
		if n := int(w.set.tree.nodes[w.at].name); n > 0 {
			w.dropMatchesInName(start + i + 1 - n)
		}
	}
}

// dropMatchesInName forgets the matches that lie wholly inside a name that must stay readable. The name starts at the offset
// from, and ends at the current byte.
func (w *Writer) dropMatchesInName(from int) {
	for len(w.found) > 0 && w.found[len(w.found)-1].from >= from {
		w.found = w.found[:len(w.found)-1]
	}
}

// addMatch records a secret that ends after all earlier matches. It merges overlapping secrets, because a fragment of one
// secret beside the mask of another would leak.
func (w *Writer) addMatch(s span) {
	n := len(w.found)
	for ; n > 0 && w.found[n-1].to > s.from; n-- {
		s.from = min(s.from, w.found[n-1].from)
	}
	w.found = append(w.found[:n], s)
}

// releaseBytes writes the first n held bytes, with their secrets masked. The caller ensures that no later match
// can begin in those bytes.
func (w *Writer) releaseBytes(n int) error {
	w.out = w.out[:0]
	shown, done := 0, 0
	for _, s := range w.found {
		if s.from >= n {
			break
		}
		if s.from >= 0 {
			w.appendOutput(w.held[shown:s.from])
			w.silent = w.silent || w.set.mask == ""
			w.appendOutput([]byte(w.set.mask))
		}
		shown = min(s.to, n)
		if s.to > n {
			break // the rest of this secret is still held
		}
		done++
	}
	w.appendOutput(w.held[shown:n])
	w.found = append(w.found[:0], w.found[done:]...)
	for i := range w.found {
		w.found[i].from -= n
		w.found[i].to -= n
	}
	w.held = append(w.held[:0], w.held[n:]...)
	if len(w.out) == 0 {
		return nil
	}
	_, err := w.to.Write(w.out)
	return err
}

func (w *Writer) appendOutput(text []byte) {
	if !w.silent {
		w.out = append(w.out, text...)
	}
}
