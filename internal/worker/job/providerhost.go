package job

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"

	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/tofu"
	"github.com/assize-iac/assize/internal/tofu/providerhost"
	"github.com/assize-iac/assize/internal/tofu/providerrpc"
	"github.com/assize-iac/assize/internal/worker/attempt"
	"github.com/assize-iac/assize/internal/worker/attempt/archive"
)

// This file connects a run to the provider host (docs/concepts/provider-host.md#runs-on-a-server).

const (
	hostAuto, hostOn, hostOff = "auto", "on", "off"
	hostVariable              = "ASSIZE_PROVIDER_HOST"
)

// hostCache returns the provider host's cache for this attempt. User code can write to the cache, so
// no other attempt shares it.
func (w *workspace) hostCache() providerhost.Cache {
	return providerhost.Cache(w.privatePath("provider-host"))
}

// operatorRefusal returns an error if the server or the agent has the provider host turned off.
func (w *workspace) operatorRefusal() error {
	switch {
	case w.ProviderHost == hostOff:
		return errors.New("the server runs with --provider-host off")
	case w.boot.ProviderHost == hostOff:
		return errors.New("the agent runs with --provider-host off")
	}
	return nil
}

// stackHostMode returns the provider host mode that the stack asks for, or "", and the variable or setting that sets it.
func (w *workspace) stackHostMode() (mode, source string, err error) {
	if mode = w.getenv(hostVariable); mode != "" {
		if !slices.Contains([]string{hostAuto, hostOn, hostOff}, mode) {
			err = fmt.Errorf("invalid %s %q: must be auto, on or off", hostVariable, mode)
		}
		return mode, hostVariable, err
	}
	config, err := w.uploadedSettings()
	// If provider_host has no position in a settings file, its value is only the default, and the stack has not asked
	// for a mode.
	if err != nil || config.Settings.ProviderHost.At == (settings.Position{}) {
		return "", "", err
	}
	return config.Settings.ProviderHost.Value, "provider_host", nil
}

// hostMode returns the provider host mode, auto or on. refusal is the reason why the run must not use
// the provider host at all, or nil.
func (w *workspace) hostMode() (mode string, refusal, err error) {
	mode, source, err := w.stackHostMode()
	if err != nil {
		return "", nil, err
	}
	if mode == "" && (w.ProviderHost == hostOn || w.boot.ProviderHost == hostOn) {
		mode = hostOn
	}
	refusal = w.operatorRefusal()
	if mode == hostOff {
		mode, refusal = hostAuto, fmt.Errorf("%s is off", source)
	}
	if w.Phase == run.PhaseApply && w.HostUse == run.HostBypassed {
		refusal = cmp.Or(refusal, tofu.ErrHostBypassed)
	}
	return cmp.Or(mode, hostAuto), refusal, nil
}

// configureHost lets the stack's commands use the provider host.
func (w *workspace) configureHost() error {
	mode, refusal, err := w.hostMode()
	if err != nil {
		return err
	}
	host := tofu.NewHosting(mode, w.stack.Work.Tool())
	host.Cache, host.Refusal = w.hostCache(), refusal
	host.Shared = func(pkg providerhost.Package) *providerhost.SharedSchema {
		return w.sharedSchema(pkg.Address, archive.ProviderDigest(pkg.Hash))
	}
	if w.host != nil && w.host.Schemas != nil {
		host.Planned = func(pkg providerhost.Package, schema *providerhost.SharedSchema) {
			w.host.Schemas[archive.ProviderDigest(pkg.Hash)] = schema
		}
	}
	w.stack.Host = host
	return nil
}

// hostUse reports whether the plan used the provider host, so that later phases can do the same.
func (ph *planPhase) hostUse() run.HostUse {
	switch {
	case ph.stack.Host.Refusal != nil:
		return ""
	case ph.stack.Session().HostBypassed():
		return run.HostBypassed
	}
	return run.HostEnabled
}

// sharedSchema returns a provider's schema from the server, or nil.
func (w *workspace) sharedSchema(address, digest string) (shared *providerhost.SharedSchema) {
	err := w.server.doWithRetry(request{route: attempt.SchemaDownloadRoute, name: digest, receive: func(r io.Reader) (err error) {
		shared, err = providerhost.ReadSharedSchema(r, address)
		return err
	}})
	if err != nil && !hasStatus(err, http.StatusNotFound) {
		w.printWarnings(fmt.Sprintf("cannot use the stored schema of provider %s: %v", address, err))
	}
	return shared
}

// serveSchemas serves stored provider schemas to the tool, so that the policy phase can show the plan without starting a
// provider. It returns nil if the provider host is off or a schema is missing.
func (ph *renderPhase) serveSchemas(providers []provider) *providerhost.SchemaServer {
	if ph.HostUse == "" || ph.operatorRefusal() != nil {
		return nil
	}
	schemas := map[string]*providerhost.SharedSchema{}
	for _, p := range providers {
		schema := ph.sharedSchema(p.Source, p.Digest)
		// In a CI job, fall back to the provider schemas from the job's own plan. That is safe, because the server
		// trusts that job's plan JSON anyway.
		if schema == nil && ph.host != nil {
			schema = ph.host.Schemas[p.Digest]
		}
		if schema == nil {
			return nil
		}
		schemas[p.Source] = schema
	}
	server, err := providerhost.ServeSchemas(schemas, &providerhost.TypeSources{Plan: ph.planFile()})
	if err != nil {
		ph.printWarnings("cannot serve the stored schemas: " + err.Error())
		return nil
	}
	entry, _ := providerrpc.Reattach("", server.Endpoints) // Reattach can fail only on its first argument, which is empty
	ph.session = ph.session.WithEnv(entry)
	return server
}
