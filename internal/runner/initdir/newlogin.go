package initdir

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"path/filepath"
	"slices"

	"github.com/assize-iac/assize/internal/gate"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/runner/hashing"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/tofu"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
)

// loginBackends are the backend types whose settings often include short-lived credentials.
var loginBackends = []string{"azurerm", "consul", "gcs", "kubernetes", "pg", "s3"}

// indirectBackends can take the state's address from their credentials: a kubeconfig or a connection string. The
// credentials may be gone by the next init, so the file addressName in the data directory keeps digests of the address.
var indirectBackends = []string{"kubernetes", "pg"}

const addressName = "assize-address.json"

// initWithLogin runs init. The tools mistake new backend credentials for a new backend, and ask to migrate
// the state. If the state's address is still the same, initWithLogin repeats init with -reconfigure instead.
func (in *Initialiser) initWithLogin(session tofu.Session, init func(session tofu.Session, flags ...string) error) (err error) {
	defer func() {
		if err == nil {
			in.storeAddress(session)
		}
	}()
	kind, config, _ := in.work.Backend() // init reports an unreadable record
	if !slices.Contains(loginBackends, kind) {
		return init(session)
	}
	salt := hashing.Values(config)
	was := in.loadAddress(session, salt)
	recordFile := filepath.Join(in.work.Session().DataDir(), stack.BackendFile)
	record, err := disk.ReadRegular(recordFile)
	if err != nil {
		return disk.ReadError(recordFile, err)
	}
	var earlier diagnostic.Report
	if session.Recorder() != nil {
		earlier = session.Recorder().Report
	}

	var errs bytes.Buffer
	defer errs.WriteTo(session.Err()) // a failure to print the tool's output is ignored
	session = session.WithErr(&errs)
	err = init(session)
	asksToMigrate := func(d tofu.Diagnostic) bool { return d.Summary == "Backend configuration changed" }
	if err == nil || !slices.ContainsFunc(tofu.Errors(errs.String()), asksToMigrate) {
		return err
	}

	quiet := session.WithOut(io.Discard).WithoutDiagnostics()
	errReconfigure := init(quiet, "-reconfigure")
	now := in.digestAddress(session, salt)
	forApply := in.verifying.Address != nil // an apply compares with the plan's address, and must never migrate a state
	if errReconfigure != nil || (!forApply && !maps.Equal(was, now)) {
		// The previous backend record is restored, because the user needs it to migrate the state.
		return errors.Join(nameNewAddress(err, was, now), disk.WriteFile(recordFile, record))
	}
	errs.Reset()
	if session.Recorder() != nil {
		session.Recorder().Report = earlier
	}
	if !forApply {
		return nil
	}
	if err := in.binder.VerifyAddress(in.verifying); err != nil {
		return cmp.Or(disk.WriteFile(recordFile, record), err)
	}
	return nil
}

// digestAddress returns a digest of each part of the initialised backend's address. The
// result is empty if the backend record is unreadable.
func (in *Initialiser) digestAddress(session tofu.Session, salt string) map[string]string {
	address, _ := in.binder.ReadAddress(session.Tool().Getenv)
	return hashing.Parts(salt, address)
}

// storeAddress saves digests of the state's address for the [indirectBackends]. It ignores
// errors: without the file, the user may need --reconfigure when the credentials change.
func (in *Initialiser) storeAddress(session tofu.Session) {
	kind, config, _ := in.work.Backend()
	if slices.Contains(indirectBackends, kind) {
		text, _ := json.Marshal(in.digestAddress(session, hashing.Values(config)))
		_ = disk.WriteFile(filepath.Join(in.work.Session().DataDir(), addressName), text)
	}
}

// loadAddress returns the digests of the state's address at the last init. salt is the digest of the recorded
// backend settings, so the stored digests are ignored after an init outside Assize has changed those settings.
func (in *Initialiser) loadAddress(session tofu.Session, salt string) map[string]string {
	current := in.digestAddress(session, salt)
	text, _ := disk.ReadRegular(filepath.Join(in.work.Session().DataDir(), addressName))
	var stored map[string]string
	if json.Unmarshal(text, &stored) != nil || stored["type"] != current["type"] {
		return current
	}
	return stored
}

// nameNewAddress extends the error of init with the names of the backend settings that have changed since the last init.
func nameNewAddress(err error, was, now map[string]string) error {
	changed := gate.DescribeDifferences(was, now)
	if changed == "" {
		return err
	}
	return fmt.Errorf("%w; the backend differs from that of the last init: %s", err, changed)
}
