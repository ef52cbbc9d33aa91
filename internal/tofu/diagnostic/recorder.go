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

// providerLinesMax limits the number of source positions at which a [Recorder] remembers that a provider has reported a
// diagnostic.
const providerLinesMax = 1000

// A Recorder builds the [Report] of one stack from the output of its tool and hook commands, which must run one at a time.
type Recorder struct {
	// Secrets returns the values to redact. It is called for each command.
	Secrets func() *redact.Set
	// Locate converts a file path in the tool's output to a path relative to the repository's root.
	Locate func(file string) string

	Report   Report
	Progress Progress // the resource operations that the apply has printed
	// SecretCommandFailed is set once a provisioner has failed whose command may hold a secret. The tool's error quotes that command.
	SecretCommandFailed bool
	// Signed lists the providers that init has downloaded and verified against a signed checksum. It needs a terse init.
	Signed []string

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

// Relative returns a function that converts a file path in the output of a tool that runs in dir to a path relative to root.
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

	mu               sync.Mutex // standard output and standard error can write at once
	trusted, doubted Report
	tail             []string
	earlier          int
	suppressed       map[string]bool // addresses whose provisioner output the tool hid, for a sensitive or ephemeral value
}

// Begin starts recording a command of the given step. plain says that the command runs with -no-color.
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
	clean := c.secrets.Writer(lines) // redact first, because cutting a long line could split a secret
	c.flushes = append(c.flushes, func() { _ = clean.Close() }, lines.flush, p.endStream)
	if c.step != StepApply {
		return clean
	}
	progress := &lineWriter{read: func(line string) {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.recorder.Progress.readLine(line)
		if m := suppressedLine().FindStringSubmatch(line); m != nil && len(c.suppressed) < operationsMax {
			// Record the resource's address without instance keys. It is later compared with a diagnostic's address, in
			// which redaction may have changed the keys.
			c.suppressed[instanceKey().ReplaceAllString(m[1], "")] = true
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
	// The tools print a "with ADDRESS" line only in the diagnostics that they pass on from a provider.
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

// locateDiagnostic makes a diagnostic's file relative to the repository's root. If the position is not a file in the
// repository, it is moved into the snippet as text.
func (c *Command) locateDiagnostic(d *api.Diagnostic) {
	file := path.Clean(filepath.ToSlash(d.File))
	if c.recorder.Locate != nil {
		file = c.recorder.Locate(d.File)
	}
	// A name such as <value for var.name> is not a real file, although the tools print it like one.
	if isLocal(file) && !strings.HasPrefix(d.File, "<") {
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

// completeDiagnostic replaces the detail of a provisioner's error if the tool has suppressed that provisioner's output. The
// detail quotes the command, which may hold a secret in a form that no plan or state has, and so cannot be masked.
func (c *Command) completeDiagnostic(d api.Diagnostic) api.Diagnostic {
	if !strings.HasSuffix(d.Summary, " provisioner error") || !c.mayHaveSuppressed(d.Address) {
		return d
	}
	c.recorder.SecretCommandFailed = true
	return withDetail(d, "The command and its output may hold a sensitive or ephemeral value, so they are left out here. The log has them, or says why it does not.")
}

// mayHaveSuppressed reports whether the tool may have hidden the output of a provisioner of the resource at address, which can be empty.
func (c *Command) mayHaveSuppressed(address string) bool {
	switch {
	case len(c.suppressed) == 0:
		// With -concise, the tool prints no progress and does not say which output it has hidden, so assume hidden
		// output if there was no progress.
		return c.recorder.Progress.Empty()
	case address == "":
		return true
	}
	return c.suppressed[instanceKey().ReplaceAllString(address, "")]
}

// End adds the command's diagnostics to the report. Call it once the command's streams have ended. Errors are added only if
// the command failed. An error whose heading the user's configuration could have printed is added only if there is no other
// error.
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
