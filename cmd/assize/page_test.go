package main

import (
	"strings"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/assize-iac/assize/internal/support/guidetest"
)

// cmdPage follows a page of the manual, after replacing text in it: page FILE [OLD NEW]...
func cmdPage(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args)%2 != 1 {
		ts.Fatalf("usage: page FILE [OLD NEW]...")
	}
	page := strings.NewReplacer(args[1:]...).Replace(ts.ReadFile(args[0]))
	reader := guidetest.Reader{Dir: ts.MkAbs("."), Bash: func(args ...string) string {
		ts.Check(ts.Exec("bash", args...))
		return ts.ReadFile("stdout")
	}}
	ts.Check(reader.Follow(page))
}
