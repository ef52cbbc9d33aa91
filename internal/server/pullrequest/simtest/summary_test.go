package simtest

import (
	"context"

	"github.com/assize-iac/assize/internal/rollout/hosted"
)

func (s source) Summarise(context.Context, string) (hosted.CommitSummary, error) {
	return hosted.CommitSummary{Subject: "Change", Author: "Author"}, nil
}
