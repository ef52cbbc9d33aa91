package runner

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"maps"
	"path/filepath"
	"slices"

	"github.com/assize-iac/assize/internal/diagnostic"
	"github.com/assize-iac/assize/internal/gate"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/tofu"
)

// loginBackends often have a short-lived login among their settings.
var loginBackends = []string{"azurerm", "consul", "gcs", "kubernetes", "pg", "s3"}

// initWithLogin runs init. The tools take a new login for a new backend, and ask to migrate the
// state. If the address is still the same, the directory is reconfigured instead.
func (s *Stack) initWithLogin(session tofu.Session, init func(session tofu.Session, flags ...string) error) error {
	was, _ := s.readAddress(session.Tool.Getenv) // init reports an unreadable record
	if !slices.Contains(loginBackends, was["type"]) {
		return init(session)
	}
	recordFile := filepath.Join(s.Session.DataDir(), stack.BackendFile)
	record, err := readRegular(recordFile)
	if err != nil {
		return readError(recordFile, err)
	}
	var earlier diagnostic.Report
	if session.Recorder != nil {
		earlier = session.Recorder.Report
	}

	var errs bytes.Buffer
	defer errs.WriteTo(session.Err) // the tool's output never fails a command
	session.Err = &errs
	err = init(session)
	asksToMigrate := func(d tofu.Diagnostic) bool { return d.Summary == "Backend configuration changed" }
	if err == nil || !slices.ContainsFunc(tofu.Errors(errs.String()), asksToMigrate) {
		return err
	}

	quiet := session
	quiet.Out, quiet.Err, quiet.Recorder = io.Discard, io.Discard, nil
	errReconfigure := init(quiet, "-reconfigure")
	now, _ := s.readAddress(session.Tool.Getenv)
	if errReconfigure != nil || !maps.Equal(was, now) {
		return errors.Join(nameNewAddress(err, was, now), WriteFile(recordFile, record)) // a migration needs the old record
	}
	errs.Reset()
	if session.Recorder != nil {
		session.Recorder.Report = earlier
	}
	return nil
}

// nameNewAddress adds the settings that differ to the error of init.
func nameNewAddress(err error, was, now map[string]string) error {
	changed := gate.DescribeDifferences(was, now)
	if changed == "" {
		return err
	}
	return fmt.Errorf("%w; the backend differs from that of the last init: %s", err, changed)
}
