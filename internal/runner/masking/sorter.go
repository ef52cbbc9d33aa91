package masking

import (
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
	"github.com/assize-iac/assize/internal/tofu/diagnostic/ansi"
)

// A planSorter passes a plan's progress. The tools print the changes and the diagnostics after it, all at once.
type planSorter struct {
	holding bool
	failed  bool // an error is among the held lines
}

func (p *planSorter) sortLine(line string) (_ fate, notice string) {
	p.holding = p.holding || diagnostic.MayShowValues(line)
	if p.holding && !p.failed && line[0] != ' ' {
		p.failed = diagnostic.StartsError(line)
		// If progress follows, the held lines were only a warning about the configuration.
		p.holding = p.failed || !diagnostic.IsRoutineLine([]byte(ansi.Strip(line)))
	}
	if p.holding {
		return lineHeld, ""
	}
	return lineFlushes, ""
}

// provisionerBytesMax bounds the memory that the held output of provisioners takes.
const provisionerBytesMax = 64 << 20

const (
	heldNotice    = "[Provisioners may print a secret that this apply creates, so their output follows, masked, when the apply ends.]\n"
	droppedNotice = "[The output of provisioners exceeds 64 MiB; the rest is not shown.]\n"
)

// An applySorter passes an apply's progress, and holds its errors. If the apply creates secrets, it holds all the rest too,
// and the progress has new IDs only when it is repeated at the end, because an ID is often a copy of an attribute.
type applySorter struct {
	createsSecrets   bool
	lines            diagnostic.ApplyLines
	provisionerBytes int
}

func (a *applySorter) sortLine(line string) (_ fate, notice string) {
	switch part := a.lines.Classify(line); {
	case part == diagnostic.PartErrors:
		return lineHeld, ""
	case !a.createsSecrets:
		return linePasses, ""
	case part == diagnostic.PartProgress:
		if short, hasID := diagnostic.WithoutNewID(line); hasID {
			return lineHeld, short
		}
		return linePasses, ""
	case part == diagnostic.PartClosing:
		return lineHeld, ""
	}

	before := a.provisionerBytes
	a.provisionerBytes += len(line)
	switch {
	case before > provisionerBytesMax:
		return lineDropped, ""
	case a.provisionerBytes > provisionerBytesMax:
		return lineDropped, droppedNotice
	case before == 0:
		return lineHeld, heldNotice
	}
	return lineHeld, ""
}
