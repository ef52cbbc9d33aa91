package hooks

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/runner/toolenv"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
)

// hookOutputMax limits each file that a hook writes for Assize, in bytes.
const hookOutputMax = 64 << 10

// readHookOutput returns the text that a hook wrote to $ASSIZE_ENV or $ASSIZE_COMMENT, or ""
// if the hook did not write the file.
func readHookOutput(hook, variable, file string) (string, error) {
	info, err := os.Lstat(file)
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	} else if err != nil {
		return "", disk.ReadError(file, err)
	}
	if !info.Mode().IsRegular() || info.Size() > hookOutputMax {
		return "", problem.New(api.Invalid, "the hook %s wrote an invalid $%s: must be a regular file of at most 64 KiB", hook, variable).
			WithHint("append less text to it")
	}
	data, err := os.ReadFile(file)
	return strings.TrimPrefix(string(data), "\ufeff"), err
}

var (
	// controlsTool matches the environment variables that select options, providers, a workspace
	// or files. A hook may not set them, because they are checked before any hook runs.
	controlsTool = lazy.Regexp(`(?i)^((TF|TFE|TG|TOFU|TERRAFORM|TERRAGRUNT|LD)_\w*|TMPDIR|SSL_CERT_DIR)$`)
	feedsTool    = lazy.Regexp(`^TF_(VAR|TOKEN)_\w+$`)
)

// setHookVariables adds the NAME=VALUE lines that a hook wrote to $ASSIZE_ENV to the environment of later
// commands. An error gives only the line's number, because any part of an invalid line may be a secret.
func (s *Scripts) setHookVariables(hook, file string) (invalid error) {
	text, err := readHookOutput(hook, "ASSIZE_ENV", file)
	if text == "" || err != nil {
		return err
	}
	var credentials []string
	for i, line := range strings.Split(text, "\n") {
		line = strings.TrimPrefix(strings.TrimSuffix(line, "\r"), "export ")
		name, value, isPair := strings.Cut(line, "=")
		wellFormed := isPair && !strings.Contains(line, "\x00")
		isReserved := !settings.CanSetVariable(name) || (controlsTool().MatchString(name) && !feedsTool().MatchString(name))
		switch {
		case strings.TrimSpace(line) == "" || strings.HasPrefix(line, "#"):
		case !wellFormed || isReserved:
			invalid = problem.New(api.Invalid, "the hook %s wrote an invalid line %d to $ASSIZE_ENV: must be NAME=VALUE, with a name that is not reserved", hook, i+1).
				WithHint("see docs/reference/configuration.md#hooks")
		// A hook cannot set a variable that selects the backend, because an apply compares those variables with the
		// plan's before any hook runs.
		case toolenv.SteersBackend(name):
			invalid = problem.New(api.Invalid, "the hook %s cannot set the variable in line %d of $ASSIZE_ENV, because it selects the backend", hook, i+1).
				WithHint("set it under env in assize.yaml")
		default:
			s.env.SetFromHook(hook, line)
			if secret.LooksLikeCredential(name, value) {
				credentials = append(credentials, value)
			}
		}
	}
	s.secrets.Mask(credentials...)
	return invalid
}

// recordSection adds the text that a hook wrote to $ASSIZE_COMMENT to the report. The text
// is not masked yet, so [Scripts.redactHookText] must follow.
func (s *Scripts) recordSection(hook, file string) error {
	text, err := readHookOutput(hook, "ASSIZE_COMMENT", file)
	if r := s.work.Session().Recorder(); text != "" && r != nil {
		r.Report.Sections = append(r.Report.Sections, api.HookSection{Hook: hook, Text: text})
	}
	return err
}

// redactHookText removes secrets from a hook's comment section and from the output that the
// report quotes. A hook can print any value in the plan or the state.
func (s *Scripts) redactHookText(hook string, readable secret.Catalog) {
	r := s.work.Session().Recorder()
	if r == nil {
		return
	}
	// The secrets are collected again, because the hook may have set secret variables.
	r.Report = r.Report.Redact(s.secrets.Given().ForMessage()).Redact(r.Secrets().Text).Redact(readable.With(s.secrets.SensitiveVariables()).ForMessage())

	// The log gets the whole section, because the report keeps only its start. The horizontal
	// line ends the part of the log that pull request comments quote as the plan.
	if n := len(r.Report.Sections); n > 0 && r.Report.Sections[n-1].Hook == hook && s.work.Session().Err() != nil {
		fmt.Fprintf(s.work.Session().Err(), "─── From the %s hook:\n%s\n", hook, strings.TrimRight(r.Report.Sections[n-1].Text, "\n"))
	}
	if readable.Incomplete {
		r.Report = r.Report.WithoutHookText(hook)
	}
}
