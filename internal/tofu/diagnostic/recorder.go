package diagnostic

import (
	"fmt"
	"io"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/redact"
)

// hookLines is how many of a failed hook's last lines are kept.
const hookLines = 20

// providerLinesMax bounds the positions at which providers' messages are remembered.
const providerLinesMax = 1000

// A Recorder collects the report of one stack from its commands, which run one at a time.
type Recorder struct {
	// Secrets returns the values to redact. It is called for each command.
	Secrets func() *redact.Set
	// Locate converts a path in the tool's output to one from the repository's root.
	Locate func(file string) string

	Report   Report
	Progress Progress // of the apply

	providerLines map[position]bool
}

type position struct {
	file string
	line int
}

// IsFromProvider reports whether a provider has reported a diagnostic at the position of d.
func (r *Recorder) IsFromProvider(d api.Diagnostic) bool {
	return r.providerLines[position{d.File, d.Line}]
}

// Relative returns a [Recorder.Locate] for a tool that runs in dir, below root.
func Relative(root, dir string) func(string) string {
	return func(file string) string {
		if !filepath.IsAbs(file) {
			file = filepath.Join(dir, file)
		}
		relative, err := filepath.Rel(root, file)
		if err != nil {
			return ".."
		}
		return filepath.ToSlash(relative)
	}
}

// A Command reads the output of one run of the tool or a hook.
type Command struct {
	recorder *Recorder
	step     string
	plain    bool
	secrets  *redact.Set
	flushes  []func()

	mu               sync.Mutex // two streams can write at once
	trusted, doubted Report
	tail             []string
	earlier          int
	suppressed       map[string]bool // by address: its provisioner has a sensitive or ephemeral value
}

// Begin starts recording a command. plain says that it runs with -no-color.
func (r *Recorder) Begin(step string, plain bool) *Command {
	if r.providerLines == nil {
		r.providerLines = map[position]bool{}
	}
	c := &Command{recorder: r, step: step, plain: plain, secrets: redact.New(nil), suppressed: map[string]bool{}}
	if r.Secrets != nil {
		c.secrets = r.Secrets()
	}
	return c
}

// Stream returns a writer for one of the command's streams. It never fails.
func (c *Command) Stream() io.Writer {
	p := &parser{plain: c.plain, emit: c.addBlock}
	lines := &lineWriter{read: p.readLine}
	if isHook(c.step) {
		lines.read = c.addHookLine
	}
	clean := c.secrets.Writer(lines) // before a long line is cut
	c.flushes = append(c.flushes, func() { _ = clean.Close() }, lines.flush, p.endStream)
	if c.step != StepApply {
		return clean
	}
	progress := &lineWriter{read: func(line string) {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.recorder.Progress.readLine(line)
		if m := suppressedLine().FindStringSubmatch(line); m != nil && len(c.suppressed) < operationsMax {
			c.suppressed[instanceKey().ReplaceAllString(m[1], "")] = true // a key may be redacted later
		}
	}}
	c.flushes = append(c.flushes, progress.flush)
	return io.MultiWriter(progress, clean)
}

func (c *Command) addBlock(b *block) {
	// Redact again: wrapping or colour codes may have split a secret.
	d := redactDiagnostic(maskSpelledSecrets(b.parseDiagnostic()), withEncoded(c.secrets.Text))
	d.Step = c.step
	if d.File != "" {
		c.locateDiagnostic(&d)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	// The tools name the instance only in the messages that they pass on.
	if slices.ContainsFunc(b.lines, withLine().MatchString) && len(c.recorder.providerLines) < providerLinesMax {
		c.recorder.providerLines[position{d.File, d.Line}] = true
	}
	to := &c.trusted
	if !b.trusted && isError(d) {
		to = &c.doubted
	}
	to.Diagnostics = append(to.Diagnostics, d)
	if len(to.Diagnostics) > 4*diagnosticsMax {
		*to = to.Limit(RunBytes)
	}
}

// locateDiagnostic sets the path from the root. Any other position moves to the snippet.
func (c *Command) locateDiagnostic(d *api.Diagnostic) {
	file := path.Clean(filepath.ToSlash(d.File))
	if c.recorder.Locate != nil {
		file = c.recorder.Locate(d.File)
	}
	if isLocal(file) && !strings.HasPrefix(d.File, "<") { // as in <value for var.name>
		d.File = file
		return
	}
	d.Snippet = strings.TrimSuffix(fmt.Sprintf("on %s line %d:\n%s", path.Base(d.File), d.Line, d.Snippet), "\n")
	d.File, d.Line = "", 0
}

func (c *Command) addHookLine(line string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if strings.TrimSpace(line) == "" {
		return
	}
	c.tail = append(c.tail, line)
	if len(c.tail) > hookLines {
		c.tail, c.earlier = slices.Delete(c.tail, 0, 1), c.earlier+1
	}
}

// completeDiagnostic withholds a provisioner's command
// if the tool has suppressed its output: it may quote a secret in a form that no plan or state has.
func (c *Command) completeDiagnostic(d api.Diagnostic) api.Diagnostic {
	suppressed := c.suppressed[instanceKey().ReplaceAllString(d.Address, "")] || d.Address == "" && len(c.suppressed) > 0
	if suppressed && strings.HasSuffix(d.Summary, " provisioner error") {
		d = withDetail(d, "The command and its output may hold a sensitive or ephemeral value, so they are only in the log.")
	}
	return d
}

// End adds the command's diagnostics to the report, once its streams have ended. Errors
// count only if it failed, and those outside a frame only if there is no other.
func (c *Command) End(failed bool) {
	for _, flush := range c.flushes {
		flush()
	}
	found := c.trusted
	for i, d := range found.Diagnostics {
		found.Diagnostics[i] = c.completeDiagnostic(d)
	}
	switch {
	case !failed:
		found = found.WithoutErrors()
	case isHook(c.step):
		found.Diagnostics = []api.Diagnostic{{Severity: api.SeverityError, Step: c.step, Summary: "The " + c.step + " hook failed",
			Detail: c.secrets.Text(joinLast(c.tail, c.earlier))}}
	case !slices.ContainsFunc(found.Diagnostics, isError):
		found = found.Merge(c.doubted)
	}
	c.recorder.Report = c.recorder.Report.Merge(found).Limit(RunBytes)
}
