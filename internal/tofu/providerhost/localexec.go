package providerhost

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/zclconf/go-cty/cty"
	"github.com/zclconf/go-cty/cty/msgpack"

	"github.com/assize-iac/assize/internal/tofu/providerrpc"
)

const (
	// quotedOutputMax is how much of the end of a failed command's output the tools quote.
	quotedOutputMax = 8 << 10
	// lineDelay is how long the tools wait for the rest of a line, such as a prompt, before they show it.
	lineDelay = 100 * time.Millisecond
	// lineMax is the length at which a line is split.
	lineMax = 1 << 20
)

// A localExec is the configuration of one local-exec provisioner.
type localExec struct {
	command     string
	interpreter []string
	dir         string
	environment []string
	quiet       bool
}

func localExecType() cty.Type {
	return cty.Object(map[string]cty.Type{
		"command":     cty.String,
		"interpreter": cty.List(cty.String),
		"working_dir": cty.String,
		"environment": cty.Map(cty.String),
		"quiet":       cty.Bool,
	})
}

var errEmptyCommand = errors.New("the command must be a non-empty string")

// decodeLocalExec decodes a configuration, without its null elements. Values are unknown only during validation.
func decodeLocalExec(encoded []byte) (l localExec, err error) {
	config, err := msgpack.Unmarshal(encoded, localExecType())
	if err != nil {
		return l, err
	}
	if !config.IsKnown() || config.IsNull() {
		return l, errors.New("the provisioner has no configuration")
	}
	command := config.GetAttr("command")
	if command.IsKnown() && (command.IsNull() || command.AsString() == "") {
		return l, errEmptyCommand
	}
	if !config.IsWhollyKnown() {
		return l, errors.New("the configuration has unknown values")
	}

	l.command = command.AsString()
	l.quiet = config.GetAttr("quiet").RawEquals(cty.True)
	if dir := config.GetAttr("working_dir"); !dir.IsNull() {
		l.dir = dir.AsString()
	}
	if environment := config.GetAttr("environment"); !environment.IsNull() {
		for name, value := range environment.AsValueMap() {
			if !value.IsNull() {
				l.environment = append(l.environment, name+"="+value.AsString())
			}
		}
	}

	interpreter := config.GetAttr("interpreter")
	if interpreter.IsNull() || interpreter.LengthInt() == 0 {
		l.interpreter = []string{"/bin/sh", "-c"}
		return l, nil
	}
	for _, word := range interpreter.AsValueSlice() {
		if !word.IsNull() {
			l.interpreter = append(l.interpreter, word.AsString())
		}
	}
	return l, nil
}

// commandEnviron returns the plugin's environment without the host's addresses, and without the variables that
// the tool adds for a plugin.
func commandEnviron(environ []string) []string {
	added := []string{providerrpc.Variable, handshakeConfig().MagicCookieKey, "PLUGIN_MIN_PORT", "PLUGIN_MAX_PORT", "PLUGIN_PROTOCOL_VERSIONS", "PLUGIN_CLIENT_CERT"}
	return slices.DeleteFunc(environ, func(entry string) bool {
		name, _, _ := strings.Cut(entry, "=")
		return slices.Contains(added, name)
	})
}

// run runs the command, and passes each line of its output to show. Like the tools, it also waits for the
// background processes that hold the output open. When ctx ends, it kills the command and stops waiting.
func (l localExec) run(ctx context.Context, environ []string, show func(line string)) error {
	reader, writer, err := os.Pipe()
	if err != nil {
		return err
	}
	defer reader.Close()
	args := append(slices.Clone(l.interpreter), l.command)
	cmd := exec.CommandContext(ctx, args[0], args[1:]...)
	cmd.Dir = l.dir
	cmd.Env = slices.Concat(environ, l.environment)
	cmd.Stdout, cmd.Stderr = writer, writer

	if l.quiet {
		show("local-exec: Executing: Suppressed by quiet=true")
	} else {
		show(fmt.Sprintf("Executing: %q", args))
	}
	err = cmd.Start()
	writer.Close()
	var last []byte
	if err == nil {
		defer context.AfterFunc(ctx, func() { reader.Close() })()
		last = showLines(reader, show)
		err = cmd.Wait()
	}
	if err != nil {
		//lint:ignore ST1005 the text is that of the tools, which hooks and scripts may match
		return fmt.Errorf("Error running command '%s': %w. Output: %s", l.command, err, last)
	}
	return nil
}

// showLines passes the lines of a pipe to show until the pipe ends, and returns the end of the output.
func showLines(pipe *os.File, show func(line string)) (last []byte) {
	lines := bufio.NewReaderSize(promptReader{pipe}, lineMax)
	for {
		line, err := lines.ReadSlice('\n')
		if len(line) > 0 {
			show(strings.TrimSuffix(string(line), "\n"))
			last = append(last, line...)
			last = last[max(0, len(last)-quotedOutputMax):]
		}
		if err != nil && !errors.Is(err, os.ErrDeadlineExceeded) && !errors.Is(err, bufio.ErrBufferFull) {
			return last
		}
	}
}

// A promptReader fails a read with [os.ErrDeadlineExceeded] when its pipe has been silent for lineDelay.
type promptReader struct{ pipe *os.File }

func (r promptReader) Read(p []byte) (int, error) {
	// If the deadline cannot be set, a prompt is shown only once its line ends.
	_ = r.pipe.SetReadDeadline(time.Now().Add(lineDelay))
	return r.pipe.Read(p)
}
