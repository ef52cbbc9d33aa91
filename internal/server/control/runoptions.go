package control

import "github.com/assize-iac/assize/internal/policy"

// RunOptions configure remote runs.
type RunOptions struct {
	URL                  string // of the server, without a trailing slash
	Engines              []policy.Engine
	DefaultExecutionMode string // of new stacks that inherit none
}

// ConfigureRuns must be called before the first request or job.
func (c *Control) ConfigureRuns(o RunOptions) {
	c.runs = o
}
