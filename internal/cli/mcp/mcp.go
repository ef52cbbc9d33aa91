// Package mcp is a Model Context Protocol server that lets AI assistants plan and apply
// under the repository's policies and others that are fixed at startup. Each tool call runs one assize command in a
// child process. Arguments are validated so that they cannot be read as flags (docs/reference/mcp.md).
package mcp

import (
	"context"
	"io"
	"sync"

	"github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Options configure a server.
type Options struct {
	Program  string   // the absolute path of the assize executable that runs the tool calls
	Dir      string   // absolute working directory
	Policies []string // absolute paths; each is read once, when the server starts
	Version  string   // the version of assize

	Err      io.Writer       // for the server's own messages
	ExitCode func(error) int // maps an error to the exit code of a command that fails with it

	// FindStack resolves a key as the commands do; "" is the stack in Dir. It fails for a stack outside Dir.
	FindStack func(key string, owner stack.PlanOwner) (Stack, error)

	// LastRollout returns the ID of the assistant's last rollout, or "". It fails if a rollout could leave Dir.
	LastRollout func() (string, error)

	// Usable rejects unusable policies before an AI assistant relies on them. It receives the
	// copies that all evaluations use.
	Usable func(paths []string) error
}

// A Stack has the key and the absolute paths of a stack.
type Stack struct {
	Key         string
	Dir         string
	PrivateDir  string
	PlanFile    string // the default location of a saved plan
	WarrantFile string // the warrant of PlanFile

	// FindDigest returns the digest of the plan in a file, or in PlanFile for "". It returns "" if there is no plan.
	FindDigest func(file string) string
}

// A server serves one AI assistant, which may call tools concurrently.
type server struct {
	options  Options
	policies *pinned

	turn chan struct{} // full while a call plans or applies; see [server.takeTurn]

	mu       sync.Mutex
	shown    map[string]bool            // the digests of the plans that the assistant was shown
	reviewed map[string]stack.PlanOwner // by stack, whose plan the assistant has last made or seen
	runs     map[runKind][]*run         // oldest first

	rollout       string // the ID of the rollout that the assistant has planned and was shown
	unreadRollout *run   // the latest plan_rollout, until the assistant gets its result
}

// Serve serves an AI assistant on standard input and output until it disconnects and its apply has ended.
func Serve(ctx context.Context, o Options) error {
	return serveTransport(ctx, o, &mcp.StdioTransport{})
}

func serveTransport(ctx context.Context, o Options, over mcp.Transport) error {
	p, err := pinPolicies(o.Policies)
	if err != nil {
		return err
	}
	defer p.close()
	s := &server{options: o, policies: p, turn: make(chan struct{}, 1), shown: map[string]bool{}, reviewed: map[string]stack.PlanOwner{}, runs: map[runKind][]*run{}}
	defer s.finishRun()
	if err := o.Usable(p.copyPaths()); err != nil {
		return problem.New(problem.Code(err), "%s", p.restorePaths(err.Error())).WithHint("%s", p.restorePaths(problem.Hint(err)))
	}
	m := mcp.NewServer(&mcp.Implementation{Name: "assize", Version: o.Version}, &mcp.ServerOptions{Instructions: serverInstructions(p)})
	s.registerTools(m)
	return m.Run(ctx, over)
}

// serverInstructions returns the initial instructions for the AI assistant.
func serverInstructions(p *pinned) string {
	text := "Plans and applies infrastructure. Call plan, review the result, then call apply; for several stacks, plan_rollout and apply_rollout. Only saved plans that you were shown can be applied. " +
		"To look without saving a plan, call affected or drift. Your saved plans are separate from a person's; for_person in a plan's result is the command with which a person reviews and applies them. " +
		"A plan, drift check or apply continues when its call times out or is cancelled; plan_status or apply_status returns its result, and plan_interrupt or apply_interrupt stops it. " +
		"Every plan is checked against the repository's policies and checks, and against the policies below. A denied plan is not saved. " +
		"A soft-mandatory failure needs a person to run assize override. " +
		"The policies below were loaded at startup, and no tool can change them."
	for _, file := range p.files {
		text += "\n- " + file.name + " (" + file.digest + ")"
	}
	return text
}
