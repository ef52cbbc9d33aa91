package postgres

import (
	"context"
	"regexp"
	"sync"

	"github.com/jackc/pgx/v5"
)

// cachedArgs is like pgx.NamedArgs, but does not parse the statement again at every execution.
type cachedArgs pgx.NamedArgs

type rewrittenSQL struct {
	text  string
	names []any // of the parameters, by position
}

// rewritten maps statements, which are all constants, to their rewrittenSQL.
var rewritten sync.Map

func (a cachedArgs) RewriteQuery(ctx context.Context, conn *pgx.Conn, query string, _ []any) (string, []any, error) {
	cached, ok := rewritten.Load(query)
	if !ok {
		self := pgx.NamedArgs{}
		for _, name := range regexp.MustCompile(`@\w+`).FindAllString(query, -1) {
			self[name[1:]] = name[1:]
		}
		text, names, err := self.RewriteQuery(ctx, conn, query, nil)
		if err != nil {
			return "", nil, err
		}
		cached, _ = rewritten.LoadOrStore(query, rewrittenSQL{text, names})
	}
	r := cached.(rewrittenSQL)
	values := make([]any, len(r.names))
	for i, name := range r.names {
		values[i] = a[name.(string)]
	}
	return r.text, values, nil
}

// cacheNames replaces a statement's pgx.NamedArgs with cachedArgs.
func cacheNames(args []any) []any {
	if len(args) == 1 {
		if named, ok := args[0].(pgx.NamedArgs); ok {
			return []any{cachedArgs(named)}
		}
	}
	return args
}
