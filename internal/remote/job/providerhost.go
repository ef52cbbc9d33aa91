package job

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"time"

	"github.com/assize-iac/assize/internal/providerhost"
	"github.com/assize-iac/assize/internal/providerrpc"
	"github.com/assize-iac/assize/internal/remote/attempt"
	"github.com/assize-iac/assize/internal/remote/attempt/archive"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/tofu"
)

// This file connects a run to the provider host (docs/concepts/provider-host.md#runs-on-a-server).

const (
	hostAuto, hostOn, hostOff = "auto", "on", "off"
	hostVariable              = "ASSIZE_PROVIDER_HOST"

	// extractionTime is how long a provider gets to start and give its schema, twice.
	extractionTime = 3 * time.Minute
)

// hostCache is the attempt's own. User code can write to it, so it ends with the attempt.
func (j *job) hostCache() providerhost.Cache {
	return providerhost.Cache(j.privatePath("provider-host"))
}

// operatorRefusal returns an error if the server or the agent has the host turned off.
func (j *job) operatorRefusal() error {
	switch {
	case j.ProviderHost == hostOff:
		return errors.New("the server runs with --provider-host off")
	case j.boot.ProviderHost == hostOff:
		return errors.New("the agent runs with --provider-host off")
	}
	return nil
}

// stackHostMode returns the mode that the stack asks for, or "", and the name of its source.
func (j *job) stackHostMode() (mode, source string, err error) {
	if mode = j.getenv(hostVariable); mode != "" {
		if !slices.Contains([]string{hostAuto, hostOn, hostOff}, mode) {
			err = fmt.Errorf("invalid %s %q: must be auto, on or off", hostVariable, mode)
		}
		return mode, hostVariable, err
	}
	config, err := j.uploadedSettings()
	if err != nil || config.Settings.ProviderHost.At == (settings.Position{}) { // the default has no position
		return "", "", err
	}
	return config.Settings.ProviderHost.Value, "provider_host", nil
}

// hostMode returns auto or on, and the reason if the run must not use the host after all.
func (j *job) hostMode() (mode string, refusal, err error) {
	mode, source, err := j.stackHostMode()
	if err != nil {
		return "", nil, err
	}
	if mode == "" && (j.ProviderHost == hostOn || j.boot.ProviderHost == hostOn) {
		mode = hostOn
	}
	refusal = j.operatorRefusal()
	if mode == hostOff {
		mode, refusal = hostAuto, fmt.Errorf("%s is off", source)
	}
	if j.Phase == run.PhaseApply && j.HostUse == run.HostBypassed {
		refusal = cmp.Or(refusal, tofu.ErrHostBypassed)
	}
	return cmp.Or(mode, hostAuto), refusal, nil
}

// configureHost lets the stack's commands use the provider host.
func (j *job) configureHost() error {
	mode, refusal, err := j.hostMode()
	if err != nil {
		return err
	}
	host := tofu.NewHosting(mode, j.stack.Work.Tool())
	host.Cache, host.Refusal = j.hostCache(), refusal
	host.Shared = func(pkg providerhost.Package) *providerhost.SharedSchema {
		return j.sharedSchema(pkg.Address, archive.ProviderDigest(pkg.Hash))
	}
	if j.host != nil && j.host.Schemas != nil {
		host.Planned = func(pkg providerhost.Package, schema *providerhost.SharedSchema) {
			j.host.Schemas[archive.ProviderDigest(pkg.Hash)] = schema
		}
	}
	j.stack.Host = host
	return nil
}

// hostUse returns the provider host's outcome in the plan, for later phases.
func (j *job) hostUse() run.HostUse {
	switch {
	case j.stack.Host.Refusal != nil:
		return ""
	case j.stack.Session().HostBypassed():
		return run.HostBypassed
	}
	return run.HostEnabled
}

// sharedSchema returns a provider's schema from the server, or nil.
func (j *job) sharedSchema(address, digest string) (shared *providerhost.SharedSchema) {
	err := j.server.doWithRetry(request{route: attempt.SchemaDownloadRoute, name: digest, receive: func(r io.Reader) (err error) {
		shared, err = providerhost.ReadSharedSchema(r, address)
		return err
	}})
	if err != nil && !hasStatus(err, http.StatusNotFound) {
		j.printWarnings(fmt.Sprintf("cannot use the stored schema of provider %s: %v", address, err))
	}
	return shared
}

// serveSchemas lets the policy phase show the plan without starting a provider. It returns
// nil if the host is off or a schema is missing.
func (r *renderPhase) serveSchemas(providers []provider) *providerhost.SchemaServer {
	if r.HostUse == "" || r.operatorRefusal() != nil {
		return nil
	}
	schemas := map[string]*providerhost.SharedSchema{}
	for _, p := range providers {
		schema := r.sharedSchema(p.Source, p.Digest)
		if schema == nil && r.host != nil { // the server trusts a CI job's plan JSON anyway
			schema = r.host.Schemas[p.Digest]
		}
		if schema == nil {
			return nil
		}
		schemas[p.Source] = schema
	}
	server, err := providerhost.ServeSchemas(schemas, &providerhost.TypeSources{Plan: r.planFile()})
	if err != nil {
		r.printWarnings("cannot serve the stored schemas: " + err.Error())
		return nil
	}
	entry, _ := providerrpc.Reattach("", server.Endpoints) // only a current value can be invalid
	r.session = r.session.WithEnv(entry)
	return server
}

// extractSchema stores the schema of one provider. Nothing else runs in this sandbox, which
// has none of the run's files and variables, so only that provider decides what is stored.
func (j *job) extractSchema(ctx context.Context) error {
	dir, err := j.fetchProvider(j.Extract)
	if err != nil {
		return fmt.Errorf("cannot install a provider to extract its schema: %w", err)
	}
	defer providerhost.Hold(dir)()
	limited, cancel := context.WithTimeout(ctx, extractionTime)
	defer cancel()
	schema, err := providerhost.Extract(limited, dir, j.stack.Work.Tool().Environ())
	if err == nil && len(schema) > attempt.SchemaMax {
		err = fmt.Errorf("it exceeds %d MiB", attempt.SchemaMax>>20)
	}
	j.result.Extracted = true
	if err == nil {
		return j.server.doWithRetry(request{route: attempt.SchemaUploadRoute, name: j.Extract, body: newSection(schema)})
	}
	if ctx.Err() == nil {
		j.printWarnings(fmt.Sprintf("cannot extract the schema of the provider %s, so the policy phase starts its providers: %.500v", archive.ProviderChecksum(j.Extract), err))
	}
	return ctx.Err()
}
