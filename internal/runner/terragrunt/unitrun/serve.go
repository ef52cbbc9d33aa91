package unitrun

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo/terragrunt"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu/toolchain/selection"
)

const requestMax = 64 << 20

// serveCall answers one call of the tool by Terragrunt, which the shim has forwarded over conn.
func (r *Run) serveCall(ctx context.Context, conn net.Conn) {
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { r.closeAfterTerragrunt(conn) })()
	var in request
	if json.NewDecoder(io.LimitReader(conn, requestMax)).Decode(&in) != nil || len(in.Args) == 0 {
		return
	}
	call := &Call{Dir: string(in.Dir), Args: convertStrings[string](in.Args), Env: r.addedEnv(convertStrings[string](in.Env)), reply: make(chan response, 1)}
	reply, err := r.handleCall(ctx, call)
	if err != nil {
		r.mu.Lock()
		r.refusal = cmp.Or(r.refusal, err)
		r.mu.Unlock()
		reply = response{Err: []byte(err.Error() + "\n"), Exit: 1}
	}
	_ = json.NewEncoder(conn).Encode(reply) // a failed reply is ignored, because Terragrunt may have been killed
}

// closeAfterTerragrunt closes the connection of a paused call only after Terragrunt has
// ended. Closing it earlier would fail the call, and Terragrunt would run its error hooks.
func (r *Run) closeAfterTerragrunt(conn net.Conn) {
	<-r.ended
	_ = conn.Close()
}

// addedEnv returns the entries of a call's environment that Terragrunt has added or changed.
func (r *Run) addedEnv(env []string) []string {
	started := map[string]string{}
	for _, entry := range r.env {
		name, _, _ := strings.Cut(entry, "=")
		started[name] = entry
	}
	return slices.DeleteFunc(env, func(entry string) bool {
		name, _, _ := strings.Cut(entry, "=")
		return started[name] == entry || name == "PWD" || name == "TF_IN_AUTOMATION"
	})
}

func (r *Run) handleCall(ctx context.Context, call *Call) (response, error) {
	owner, _, inCache := strings.Cut(call.Dir, string(filepath.Separator)+terragrunt.CacheDir+string(filepath.Separator))
	switch command := call.Args[0]; {
	case strings.TrimLeft(command, "-") == "version":
		return response{Out: fmt.Appendf(nil, "%s v%s\non %s_%s\n", selection.Product(r.session.Tool().Name), r.Version, runtime.GOOS, runtime.GOARCH)}, nil
	case !inCache:
		return response{}, problem.New(api.Invalid, "terragrunt runs the tool in %s, outside %s", call.Dir, terragrunt.CacheDir).
			WithHint("remove download_dir and no_dot_terragrunt_cache from the unit and its dependencies, and use Terragrunt 1.0 or later")
	case owner == filepath.Dir(r.cache):
		if r.hasStandIn() && command == r.unit.standIn {
			call.Args = planArguments(call.Args)
		}
		return r.pauseCall(call), nil
	case command == "init", command == "output":
		return r.readUpstream(ctx, r.upstreamDir(owner), call)
	}
	return response{}, problem.New(api.Invalid, "terragrunt tried to run %.40s in %s, which is another unit", call.Args[0], owner)
}

// pauseCall passes a call of the tool to the goroutine that drives the run, and waits for that goroutine's answer.
func (r *Run) pauseCall(call *Call) response {
	select {
	case r.calls <- call:
	case <-r.ended:
	}
	select {
	case reply := <-call.reply:
		return reply
	case <-r.ended:
		return response{Exit: 1}
	}
}

// upstreamDir returns the path in the repository of an upstream's absolute directory.
func (r *Run) upstreamDir(absolute string) string {
	for _, d := range r.unit.Dependencies {
		for _, dir := range possibleDirs(d) {
			if disk.RealPath(r.unit.absolutePath(dir)) == absolute {
				return dir
			}
		}
	}
	rel, _ := filepath.Rel(r.unit.root, absolute) // Rel cannot fail, because both paths are absolute
	return filepath.ToSlash(rel)
}

// readUpstream handles the calls with which Terragrunt reads the outputs of another unit.
func (r *Run) readUpstream(ctx context.Context, dir string, call *Call) (reply response, err error) {
	outputs, planned := r.Planned[dir]
	var diagnostics bytes.Buffer
	session := r.session.WithDir(call.Dir).WithOut(io.Discard).WithErr(&diagnostics)
	session = session.WithEnv(slices.DeleteFunc(call.Env, func(entry string) bool {
		name, _, _ := strings.Cut(entry, "=")
		return r.Reserved != nil && r.Reserved(name)
	})...)
	switch {
	case planned:
	case call.Args[0] == "init":
		err = session.InitForOutputs(ctx, call.Args[1:])
	default:
		var text []byte
		if text, err = session.Outputs(ctx, call.Args[1:]); err == nil {
			err = decodeJSON(text, &outputs)
		}
	}
	if err != nil && r.skipsUnreadable {
		return response{Out: []byte("{}")}, nil
	}
	if err != nil {
		// The tool's error text is printed but not passed to Terragrunt, which would fall back to mock outputs after
		// some errors.
		_, _ = r.output.Write(diagnostics.Bytes())
		return reply, &Failure{Err: problem.New(problem.Code(err), "cannot read the outputs of %s: %w", dir, err), Output: diagnostics.String()}
	}
	if call.Args[0] == "init" {
		return reply, nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.given[dir], r.marked = outputs, nil
	if !planned {
		r.unit.rememberMarks(dir, outputs)
	}
	reply.Out, err = json.Marshal(outputs)
	return reply, err
}
