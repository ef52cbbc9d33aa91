package web

import (
	"html/template"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/assize-iac/assize/internal/report/review"
	"github.com/assize-iac/assize/internal/report/review/reviewtest"
)

func TestPageShowsEveryChange(t *testing.T) {
	page := template.Must(template.New("").Funcs(formatFuncs()).Funcs(pageFuncs()).ParseFS(files, "templates/run.changes.html", "templates/diff.part.html"))
	rapid.Check(t, func(t *rapid.T) {
		c := reviewtest.Generate(t)
		var html strings.Builder
		for _, it := range review.Items(c.Plan, nil, review.Options{State: rapid.Bool().Draw(t, "state"), Folds: true}) {
			if err := page.ExecuteTemplate(&html, "lines", it.Fold().Main); err != nil {
				t.Fatal(err)
			}
		}
		c.Check(t, "the page", html.String())
	})
}
