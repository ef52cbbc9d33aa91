// Package docs embeds the manual. Only cmd/assize imports it and passes the files on, so that
// an edit of a page recompiles no other package.
package docs

import "embed"

// Files holds the manual's pages, their images and the table of moved pages.
//
//go:embed *.md */*.md moved.txt images/*.svg images/pull-request.png images/run.png
var Files embed.FS
