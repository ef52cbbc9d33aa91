package tofu

import (
	"io"
	"slices"

	"github.com/assize-iac/assize/internal/tofu/diagnostic"
)

// recordOutput copies a call's output to the session's recorder. Call end with the call's
// error once all output has been written.
func (s Session) recordOutput(step string, c *call) (end func(error)) {
	if s.recorder == nil {
		return func(error) {}
	}
	// The tool draws frames around its diagnostics only in coloured output, and without frames a message that quotes another
	// error looks like two messages. So always run the tool with colours, and remove them for a user who asked for -no-color.
	flush := func() {}
	if i := slices.Index(c.args, "-no-color"); i >= 0 {
		c.args = slices.Delete(slices.Clone(c.args), i, i+1)
		flush = convertToPlain(c)
	}
	command := s.recorder.Begin(step, false)
	same := SameStream(c.out, c.err)
	c.err = io.MultiWriter(command.Stream(), ignoreWriteErrors(c.err))
	// Standard output and standard error share one writer, because separate writers would reorder their lines.
	if same {
		c.out = c.err
	} else {
		c.out = io.MultiWriter(command.Stream(), ignoreWriteErrors(c.out))
	}
	return func(err error) {
		flush()
		command.End(err != nil)
	}
}

// withStopwatch copies a call's output to the session's stopwatch as it is printed, before anything buffers it.
func (s Session) withStopwatch(c call) call {
	lines := s.stopwatch.Watch(c.args[0])
	if lines == nil {
		return c
	}
	same := SameStream(c.out, c.err)
	c.out = io.MultiWriter(lines, ignoreWriteErrors(c.out))
	// Standard output and standard error share one writer, because separate writers would reorder their lines.
	if same {
		c.err = c.out
	}
	return c
}

// recordFailure records the output of a failed auxiliary command, such as state pull.
func (s Session) recordFailure(args []string, output []byte) {
	if s.recorder == nil {
		return
	}
	step := diagnostic.StepInit
	if args[0] == "show" {
		step = diagnostic.StepPlan
	}
	command := s.recorder.Begin(step, slices.Contains(args, "-no-color"))
	_, _ = command.Stream().Write(output)
	command.End(true)
}
