package forge

import "context"

// Reactions is implemented by a [Client] whose forge has reactions to comments.
type Reactions interface {
	// Acknowledge marks a comment as read. Repeating it has no effect.
	Acknowledge(ctx context.Context, number int, comment int64) error
}
