// Package docs embeds the manual. Only cmd/assize imports it and passes the files on, so that
// an edit of a page recompiles no other package.
package docs

import "embed"

// Files holds the manual's pages and their images.
//
//go:embed *.md */*.md images/*.svg images/pull-request.png images/run.png
var Files embed.FS
