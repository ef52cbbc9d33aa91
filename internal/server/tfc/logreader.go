package tfc

import (
	"cmp"
	"sync"

	"github.com/assize-iac/assize/internal/server/control"
)

const (
	convertedMax = 1 << 20 // bytes in one read
	cursorsMax   = 1000
)

// A logSource reads a byte range of a log.
type logSource func(control.LogQuery) (control.Log, error)

// logCursors remembers how far each converted log has been read, so that a read does not
// convert it from the start. The result is the same without it, as on another replica.
type logCursors struct {
	mu   sync.Mutex
	last map[string]logCursor // by run and view
}

// cursorBefore returns a cursor that is not past an offset of the converted log.
func (c *logCursors) cursorBefore(key string, offset int64) logCursor {
	c.mu.Lock()
	defer c.mu.Unlock()
	if at := c.last[key]; at.converted <= offset {
		return at
	}
	return logCursor{}
}

func (c *logCursors) storeCursor(key string, at logCursor) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.last == nil || len(c.last) >= cursorsMax {
		c.last = map[string]logCursor{}
	}
	c.last[key] = at
}

// A convertedLog is a stored log in another format.
type convertedLog struct {
	format  logFormat
	stored  logSource
	cursors *logCursors
	key     string
	// rendersPlan reports whether the client will display the plan itself. It is called once the log is complete, and
	// must always return the same result.
	rendersPlan func() (bool, error)
}

// readAt returns the [logSource] of the converted log. It knows the size only at the end.
func (l convertedLog) readAt(q control.LogQuery) (log control.Log, err error) {
	limit := min(cmp.Or(q.Limit, convertedMax), convertedMax)
	c := conversion{convertedLog: l, at: l.cursors.cursorBefore(l.key, q.Offset), query: q}
	resume := c.at
	for more := true; more && int64(len(log.Text)) < limit; {
		var text []byte
		if text, more, err = c.convertNext(); err != nil {
			return control.Log{}, err
		}
		if fresh := c.at.converted - q.Offset; fresh > 0 {
			log.Text = append(log.Text, text[max(0, int64(len(text))-fresh):]...)
			c.query.Wait = 0
		} else {
			resume = c.at
		}
	}
	l.cursors.storeCursor(l.key, resume)
	log.Text, log.Size, log.Complete = log.Text[:min(limit, int64(len(log.Text)))], c.at.converted, c.final && len(c.pending) == 0
	return log, nil
}

// A conversion is one read in progress.
type conversion struct {
	convertedLog
	query   control.LogQuery
	at      logCursor
	pending []byte // the stored log text after the cursor, not yet converted
	final   bool   // nothing follows pending
}

// convertNext converts or fetches some text. more is false if nothing else is available now.
func (c *conversion) convertNext() (text []byte, more bool, err error) {
	text, used := c.format.convertNext(c.pending, c.final)
	if used == 0 {
		more, err = c.fetchMore()
		return nil, more, err
	}
	if c.format == formatRendered {
		part := c.at.part.next(plainText(cutLine(c.pending, c.final)))
		if c.at.part == beforePlan && part == inResources {
			if part, more, err = c.enterPlan(); !more {
				return nil, false, err
			}
		}
		c.at.part = part
		if part == inResources || part == inOutputs {
			text = nil
		}
	}
	c.pending = c.pending[used:]
	c.at.stored += int64(used)
	c.at.converted += int64(len(text))
	return text, true, nil
}

// fetchMore extends the pending text, and reports whether there is any progress.
func (c *conversion) fetchMore() (bool, error) {
	if c.final {
		return false, nil
	}
	offset := c.at.stored + int64(len(c.pending))
	log, err := c.stored(control.LogQuery{Phase: c.query.Phase, Offset: offset, Wait: c.query.Wait})
	c.pending, c.final = append(c.pending, log.Text...), log.Complete && offset+int64(len(log.Text)) >= log.Size
	return len(log.Text) > 0 || c.final, err
}

// enterPlan decides whether to omit the plan's text. Clients do not render the plan of a
// run that a policy or hook has failed, so the decision waits for the end of the log.
func (c *conversion) enterPlan() (part planPart, decided bool, err error) {
	for end, complete := c.at.stored+int64(len(c.pending)), c.final; !complete; {
		log, err := c.stored(control.LogQuery{Phase: c.query.Phase, Offset: end, Limit: 1, Wait: c.query.Wait})
		if err != nil || !log.Complete && len(log.Text) == 0 {
			return beforePlan, false, err
		}
		end, complete = log.Size, log.Complete
	}
	if renders, err := c.rendersPlan(); !renders {
		return afterPlan, err == nil, err
	}
	return inResources, true, nil
}
