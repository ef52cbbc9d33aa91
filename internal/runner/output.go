package runner

import (
	"cmp"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/runner/privatedir"
	"github.com/assize-iac/assize/internal/support/redact"
	"github.com/assize-iac/assize/internal/tofu"
)

// keptLogs is the number of output logs kept per stack.
const keptLogs = 20

// An OutputLog copies a stack's output to a redacted file as it is produced
// (docs/reference/rollouts.md#logs). The file is created by the first write.
type OutputLog struct {
	stack     *Stack
	out, errs io.Writer // the streams of the stack's console, each with a copy to the log

	mu        sync.Mutex
	file      *os.File
	mask      *redact.Set
	clean     *redact.Writer
	err       error
	discarded bool
	outdated  int64 // the bytes of the file that were written before the mask last changed
}

// OpenLog starts copying the streams that the stack's console has now, until [OutputLog.Close].
func (s *Stack) OpenLog() *OutputLog {
	l := &OutputLog{stack: s, mask: s.Secrets.Given().ForLog()}
	s.log = l
	s.Secrets.OnMask = l.useMask
	l.discardIfEncrypted()
	l.out = &tee{l, s.Console.Out}
	l.errs = &tee{l, s.Console.Err}
	if tofu.SameStream(s.Console.Out, s.Console.Err) { // a single writer keeps standard output and standard error in order
		l.errs = l.out
	}
	return l
}

// wrapConsole returns a console whose output also goes to the log. l is nil if no log is open.
func (l *OutputLog) wrapConsole(console tofu.Console) tofu.Console {
	if l != nil {
		console.Out = l.out
		console.Err = l.errs
	}
	return console
}

// A tee writes to the log and to a console stream. It ignores the stream's errors, so that
// logging continues after a pipe's reader has exited.
type tee struct {
	log *OutputLog
	to  io.Writer
}

func (t *tee) Write(p []byte) (int, error) {
	t.log.writeBytes(p)
	_, _ = t.to.Write(p)
	return len(p), nil
}

// WriteMasked implements [masking.MaskingWriter].
func (t *tee) WriteMasked(text string) {
	t.log.writeMasked(text)
	_, _ = io.WriteString(t.to, text)
}

func (l *OutputLog) writeMasked(text string) {
	if !l.ensureFile() {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.err = l.clean.Close(); l.err == nil {
		_, l.err = l.file.WriteString(text)
	}
	l.clean = l.mask.Writer(l.file)
}

// writeBytes appends to the log file. It returns no error, because a full disk must not stop
// an apply; [OutputLog.Close] reports the error.
func (l *OutputLog) writeBytes(p []byte) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.discarded {
		return
	}
	if l.file == nil && l.err == nil {
		l.err = l.createFile()
	}
	if l.err == nil {
		_, l.err = l.clean.Write(p)
	}
}

func (l *OutputLog) createFile() error {
	home, err := l.stack.Work.PrepareHome()
	if err != nil {
		return err
	}
	dir := filepath.Join(home, "logs")
	if err := privatedir.Mkdir(dir); err != nil {
		return err
	}
	old, _ := fs.Glob(os.DirFS(dir), "*Z-*.log")
	for _, name := range old[:max(0, len(old)-keptLogs+1)] {
		_ = os.Remove(filepath.Join(dir, name))
	}
	name := time.Now().UTC().Format("20060102T150405.000000Z-") + string(l.stack.Work.Mode) + ".log"
	if l.file, err = os.OpenFile(filepath.Join(dir, name), os.O_CREATE|os.O_EXCL|os.O_WRONLY|os.O_APPEND, 0o600); err != nil {
		return err
	}
	l.clean = l.mask.Writer(l.file)
	return nil
}

// useMask redacts the rest of the log with a new mask. A run learns secrets after its log has begun,
// from a hook or from the variables of a saved plan.
func (l *OutputLog) useMask(mask *redact.Set) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.mask = mask
	if l.file != nil {
		l.err = cmp.Or(l.err, l.clean.Close())
		if info, err := l.file.Stat(); err == nil {
			l.outdated = info.Size()
		}
		l.clean = mask.Writer(l.file)
	}
}

// discardIfEncrypted ends and removes the log of a stack that uses state encryption, because the tool prints values from
// the state. A hook or Terragrunt can turn encryption on, so this method is called again before a plan or an apply.
func (l *OutputLog) discardIfEncrypted() {
	if l == nil || !l.stack.Work.EncryptsState() {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.discarded = true
	if l.file != nil {
		l.err = cmp.Or(l.clean.Close(), l.file.Close(), os.Remove(l.file.Name()))
		l.file = nil
	}
}

// releaseFile closes the log file before its directory is relocated. The next write starts a new file.
func (l *OutputLog) releaseFile() {
	if l == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.file != nil {
		l.err = cmp.Or(l.err, l.clean.Close(), l.file.Close())
		l.file = nil
		l.outdated = 0
	}
}

// ensureFile creates the file if it does not exist yet, and reports whether the log can be written.
func (l *OutputLog) ensureFile() bool {
	if l == nil {
		return false
	}
	l.writeBytes(nil)
	return !l.discarded && l.err == nil
}

// relaySettings returns the settings for continuing the log if this process is killed.
func (l *OutputLog) relaySettings() *tofu.Relay {
	if !l.ensureFile() {
		return nil
	}
	return &tofu.Relay{Log: l.file, Secrets: l.stack.Secrets.Given().With(l.stack.Secrets.Known()).Texts()}
}

// StartLog creates the open log's file, and returns its path, or "" if the stack has no log.
func (s *Stack) StartLog() string {
	if !s.log.ensureFile() {
		return ""
	}
	return s.log.file.Name()
}

// Close ends the log, and appends the job's error, if any. It returns the path of the log file, or "" if there is none.
func (l *OutputLog) Close(result error) (string, error) {
	s := l.stack
	s.log = nil
	s.Secrets.OnMask = nil
	l.discardIfEncrypted()
	if l.file == nil {
		return "", l.err
	}
	if result != nil && result.Error() != "" {
		l.writeBytes([]byte("assize: error: " + result.Error() + "\n"))
	}
	if err := cmp.Or(l.err, l.clean.Close(), l.file.Close()); err != nil {
		return l.file.Name(), err
	}
	return l.file.Name(), l.maskAgain()
}

// maskAgain passes the closed log through the final mask, because the tool can print a secret before the run learns it,
// as in the error of an apply that has created the secret.
func (l *OutputLog) maskAgain() error {
	if l.outdated == 0 || l.mask.Empty() {
		return nil
	}
	text, err := os.ReadFile(l.file.Name())
	if err != nil {
		return err
	}
	early := text[:min(l.outdated, int64(len(text)))]
	masked := l.mask.Text(string(early))
	if masked == string(early) {
		return nil
	}
	return disk.WriteFile(l.file.Name(), append([]byte(masked), text[len(early):]...))
}
