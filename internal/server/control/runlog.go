package control

import (
	"cmp"
	"context"
	"io"
	"strconv"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/artifact"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/server/sealed"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

// logSegment is the most that one read returns, and about the size of a log artifact.
const logSegment = 1 << 20

// AppendLog stores the next chunk of an attempt's log, which its runner has sent.
func (c *Control) AppendLog(ctx context.Context, a postgres.Attempt, sequence int64, body io.Reader) error {
	text, err := io.ReadAll(&limit{from: body, left: attempt.LogChunkMax, over: problem.New(api.Invalid, "a log chunk exceeds %d bytes", attempt.LogChunkMax)})
	if err != nil || len(text) == 0 {
		return cmp.Or(err, error(problem.New(api.Invalid, "a log chunk must not be empty")))
	}
	chunk := postgres.LogAppend{ID: a.ID + "." + strconv.FormatInt(sequence, 10), Sequence: sequence, Size: len(text), Digest: artifact.Digest(text)}
	if chunk.Value, err = sealed.Encrypt(ctx, c.keys, sealed.Location{ID: chunk.ID, Field: postgres.LogValue}, text); err != nil {
		return err
	}
	return c.store.AppendLog(ctx, a, chunk)
}

// A LogQuery selects up to Limit bytes (at most 1 MiB) of a run's plan or apply log.
type LogQuery struct {
	Phase         run.Phase
	Offset, Limit int64
	Wait          time.Duration // how long to wait for new output, if there is none yet
}

// A Log is the result of a [LogQuery].
type Log struct {
	Text     []byte
	Size     int64 // the size of the whole log so far, in bytes
	Complete bool  // the log will not grow any more
}

// ReadLog returns part of a log.
func (c *Control) ReadLog(ctx context.Context, who identity.Principal, id string, q LogQuery) (Log, error) {
	if q.Phase != run.PhasePlan && q.Phase != run.PhaseApply || q.Offset < 0 || q.Offset > 2*attempt.LogMax || q.Limit < 0 {
		return Log{}, problem.New(api.Invalid, "invalid log request: the phase must be plan or apply, and the offset within the log")
	}
	q.Limit = min(cmp.Or(q.Limit, logSegment), logSegment)
	var found postgres.LogRange
	var text []byte
	err := c.awaitTopics(ctx, id, postgres.LogTopic(id), q.Wait, func() (_ bool, err error) {
		if found, err = c.logRange(ctx, who, id, q); err != nil {
			return false, err
		}
		found, text, err = c.readMaskedChunks(ctx, id, q, found)
		return len(found.Chunks) > 0 && found.Size > q.Offset || found.End != nil, err
	})
	if err != nil {
		return Log{}, err
	}
	if found.Expired {
		found.End = new("The log was deleted after the retention period.\n")
	}
	log, start := Log{Size: found.Size, Complete: found.End != nil}, found.Size
	if len(found.Chunks) > 0 {
		start = found.Chunks[0].Start
	}
	if log.Complete {
		log.Size += int64(len(*found.End))
		if start+int64(len(text)) == found.Size {
			text = append(text, *found.End...)
		}
	}
	text = text[min(q.Offset-start, int64(len(text))):]
	log.Text = text[:min(q.Limit, int64(len(text)))]
	return log, nil
}

func (c *Control) logRange(ctx context.Context, who identity.Principal, id string, q LogQuery) (found postgres.LogRange, err error) {
	err = c.View(ctx, func(v *postgres.View) error {
		found, err = v.RunLog(ctx, who, id, q.Phase, q.Offset, q.Offset+q.Limit)
		return err
	})
	return found, err
}

func (c *Control) joinChunks(ctx context.Context, found postgres.LogRange) (text []byte, err error) {
	for _, chunk := range found.Chunks {
		part, err := c.readChunk(ctx, found.Stack, chunk)
		if err != nil {
			return nil, err
		}
		text = append(text, part...)
	}
	return text, nil
}

func (c *Control) readChunk(ctx context.Context, stack string, chunk postgres.LogChunk) ([]byte, error) {
	if chunk.Artifact == "" {
		return sealed.Open(ctx, c.keys, sealed.Location{ID: chunk.ID, Field: postgres.LogValue}, chunk.Value)
	}
	r, err := c.openArtifact(ctx, artifact.Name{Kind: postgres.KindLog, Owner: stack, Digest: chunk.Artifact})
	if err != nil {
		return nil, err
	}
	defer r.Close()
	return io.ReadAll(r)
}

// ArchiveLogs moves a finished run's logs to the artifact store, in segments so that a
// read at any offset stays cheap.
func (c *Control) ArchiveLogs(ctx context.Context, job postgres.ArchiveLogs) error {
	for _, phase := range []run.Phase{run.PhasePlan, run.PhaseApply} {
		for offset := int64(0); ; {
			found, err := c.logRange(ctx, postgres.Server(), job.Run, LogQuery{Phase: phase, Offset: offset, Limit: logSegment})
			if err != nil && problem.Code(err) != api.NotFound {
				return err
			}
			if len(found.Chunks) == 0 {
				break
			}
			text, err := c.joinChunks(ctx, found)
			if err != nil {
				return err
			}
			segment := postgres.LogChunk{Start: found.Chunks[0].Start, Finish: found.Chunks[len(found.Chunks)-1].Finish}
			if segment.Artifact, err = c.putArtifact(ctx, postgres.KindLog, found.Stack, text); err != nil {
				return err
			}
			if err := c.store.MergeLog(ctx, found.Stack, job.Run, phase, segment); err != nil {
				return err
			}
			offset = segment.Finish
		}
	}
	return nil
}
