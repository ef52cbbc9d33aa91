package canary

import (
	"archive/tar"
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"path"
	"strings"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/support/problem"
)

// An upload is a [source] that replaces the stack's configuration.
type upload struct{ *Canary }

func (u upload) submitChange(ctx context.Context, content []byte) (string, error) {
	e := &u.evidence
	runs, errRuns := callAPI[v1.Page[v1.Run]](ctx, u.Canary, v1.ListRuns{Stack: u.Stack})
	settings, err := callAPI[v1.RunSettings](ctx, u.Canary, v1.ShowRunSettings{Stack: u.Stack})
	if err := cmp.Or(errRuns, err); err != nil {
		return "", err
	}
	// Refuse a stack that is not only the canary's. The canary's upload would replace the configuration, and the
	// stack's next run would then destroy every resource.
	if len(runs.Items) == 0 && e.StateBefore.ID != "" || len(runs.Items) > 0 && !strings.HasPrefix(runs.Items[0].Message, title) {
		return "", problem.New(api.Refused, "the stack has other runs or state, and the canary would replace its configuration").
			WithHint("create a stack for the canary, or pass --repository")
	}
	archive := packArchive(path.Join(*cmp.Or(settings.WorkingDirectory, new("")), nonceFile), content)
	uploaded, err := callAPI[v1.Configuration](ctx, u.Canary, v1.UploadConfiguration{Stack: u.Stack, Body: archive})
	if err != nil {
		return "", err
	}
	e.Source, e.Configuration = SourceUpload, uploaded.ID
	r, err := callAPI[v1.Run](ctx, u.Canary, v1.CreateRun{Stack: u.Stack, Configuration: uploaded.ID, Message: title + e.Nonce, AutoApply: new(false)})
	return r.ID, err
}

func packArchive(name string, content []byte) *bytes.Reader {
	var out bytes.Buffer
	compressed := gzip.NewWriter(&out)
	archive := tar.NewWriter(compressed)
	// The archive is written to memory, so these writes cannot fail.
	_ = archive.WriteHeader(&tar.Header{Name: name, Mode: 0o644, Size: int64(len(content))})
	_, _ = archive.Write(content)
	_, _ = archive.Close(), compressed.Close()
	return bytes.NewReader(out.Bytes())
}

func (u upload) approveRun(ctx context.Context) error {
	return u.API.Ask(ctx, v1.ApproveRun{Run: u.run, PlanDigest: u.evidence.Reviewed.Run.PlanDigest}, nil)
}

func (upload) confirmResult(context.Context) error { return nil }

// withdrawChange frees the stack for the next canary, but never interrupts an apply.
func (u upload) withdrawChange(ctx context.Context) error {
	if u.run == "" {
		return nil
	}
	r, err := callAPI[v1.Run](ctx, u.Canary, v1.ShowRun{Run: u.run})
	switch status := run.Stage(r.Status); {
	case err != nil || r.Final || status.In(run.StageApplying, run.StageUncertain):
		return err
	case status.In(run.StageNeedsApproval, run.StageNeedsOverride):
		return u.API.Ask(ctx, v1.DiscardRun{Run: u.run}, nil)
	}
	return u.API.Ask(ctx, v1.CancelRun{Run: u.run}, nil)
}
