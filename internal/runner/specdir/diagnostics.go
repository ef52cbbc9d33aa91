package specdir

import (
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/runner/workdir"
	"github.com/assize-iac/assize/internal/spec"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/tofu"
	"github.com/assize-iac/assize/internal/tofu/diagnostic/ansi"
)

// lineMax is the number of bytes that are searched for addresses in each line of the tool's output.
const lineMax = 4 << 10

// AnnotateDiagnostics returns a session that maps addresses in the tool's errors to CUE source positions.
// The function note prints the positions if the command failed (docs/guides/spec.md#catch-a-mistake).
func (s *Source) AnnotateDiagnostics(session tofu.Session) (_ tofu.Session, note func(error) error) {
	if !s.work.Specified() {
		return session, func(err error) error { return err }
	}
	return (&diagnosticWriter{positions: s.positions}).attachTo(session)
}

// attachTo returns a session whose standard error passes through h. The function note prints the CUE source positions
// if it is given an error.
func (h *diagnosticWriter) attachTo(session tofu.Session) (_ tofu.Session, note func(error) error) {
	h.to = session.Err()
	if session.Out() == session.Err() { // separate writers would reorder the lines of a shared stream
		session = session.WithOut(h)
	}
	return session.WithErr(h), func(err error) error {
		if err != nil {
			h.writePositions()
		}
		return err
	}
}

// A diagnosticWriter forwards the tool's output immediately, and records the resources and
// providers of the CUE specification that the tool's errors mention.
type diagnosticWriter struct {
	to        io.Writer
	positions map[string]spec.Position
	// imports maps provider source addresses to import positions. The tool may print an address
	// with or without its registry.
	imports map[string]string
	line    []byte // the incomplete last line
	wrong   bool   // the current line is part of an error diagnostic
	seen    []string
	lost    bool // the tool did not find a file
}

func (h *diagnosticWriter) Write(p []byte) (int, error) {
	for rest := p; len(rest) > 0; {
		end := slices.Index(rest, '\n')
		piece := rest
		if end >= 0 {
			piece = rest[:end]
		}
		h.line = append(h.line, piece[:min(len(piece), lineMax-len(h.line))]...)
		if end < 0 {
			break
		}
		h.readLine(h.line)
		h.line = h.line[:0]
		rest = rest[end+1:]
	}
	return h.to.Write(p)
}

// heading matches the start of a diagnostic, with or without a frame.
var heading = lazy.Regexp(`^[│ ]*(Error|Warning): `)

// dotted matches a dotted name that may be a resource address, with any trailing attributes.
var dotted = lazy.Regexp(`[\pL\d_-]+(?:\.[\pL\d_-]+)+`)

// lost matches a missing-file error from the tool or a provider.
var lost = lazy.Regexp(`[Nn]o file exists|[Nn]o such file or directory`)

// readLine records the resources and providers that a line of an error mentions, once each. The tool uses several forms:
//
//	with random_pet.web--front,
//	on main.tf.json line 12, in resource.random_pet.web--front:
//	Resource instance random_pet.web--front has prevent_destroy set, but
func (h *diagnosticWriter) readLine(line []byte) {
	text := ansi.Strip(string(line))
	if m := heading().FindStringSubmatch(text); m != nil {
		h.wrong = m[1] == "Error"
	}
	if !h.wrong {
		return
	}
	h.lost = h.lost || lost().MatchString(text)
	for source := range h.imports {
		_, short, _ := strings.Cut(source, "/")
		if mentionsName(text, short) && !slices.Contains(h.seen, source) {
			h.seen = append(h.seen, source)
		}
	}
	for _, word := range dotted().FindAllString(text, -1) {
		address := h.knownAddress(strings.TrimPrefix(word, "resource."))
		if address != "" && !slices.Contains(h.seen, address) {
			h.seen = append(h.seen, address)
		}
	}
}

// knownAddress returns the specification's resource address that a dotted word equals or begins with, or "".
func (h *diagnosticWriter) knownAddress(word string) string {
	for {
		if _, ok := h.positions[word]; ok {
			return word
		}
		dot := strings.LastIndexByte(word, '.')
		if dot < 0 {
			return ""
		}
		word = word[:dot]
	}
}

// mentionsName reports whether text contains name other than as part of a longer name.
func mentionsName(text, name string) bool {
	return regexp.MustCompile(regexp.QuoteMeta(name) + `([^\pL\d_-]|$)`).MatchString(text)
}

// writePositions prints the CUE source positions of the resources and providers that the errors
// have mentioned. If a file was missing, it also says which directory paths are relative to.
func (h *diagnosticWriter) writePositions() {
	h.readLine(h.line)
	slices.SortStableFunc(h.seen, func(a, b string) int { return strings.Compare(h.imports[a], h.imports[b]) })
	for _, address := range h.seen {
		if at := h.imports[address]; at != "" {
			fmt.Fprintf(h.to, "assize: note: %s is imported in %s\n", address, at)
			continue
		}
		position := h.positions[address]
		at := ""
		if position.File != "" {
			at = fmt.Sprintf(", %s:%d", position.File, position.Line)
		}
		fmt.Fprintf(h.to, "assize: note: %s is %s%s\n", address, position.Path, at)
	}
	if h.lost {
		fmt.Fprintf(h.to, "assize: note: relative paths are resolved from %s; for a file next to the specification, use \"%s\" with import tofu %q\n",
			disk.PrivateName+"/"+workdir.SpecName, `\(tofu.#root)/NAME`, spec.Functions)
	}
}
