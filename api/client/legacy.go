package client

import "github.com/assize-iac/assize/internal/support/problem"

// explainMissingRoute rewords the error of a server that lacks a route. Released servers mark that error only by its text.
func (c *Client) explainMissingRoute(p *problem.Error) *problem.Error {
	if p.Message != "path not found" {
		return p
	}
	return problem.New(p.Code, "%s does not know this request", c.base.Host).WithHint("the server is probably older than this program; upgrade the server first")
}
