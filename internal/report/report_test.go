package report_test

import (
	"bytes"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/support/testkit"
)

func TestGolden(t *testing.T) {
	t.Parallel()
	for name, check := range allFixtures() {
		if name == "hostile" {
			continue // checked by parsers, not golden files
		}
		for _, format := range report.Formats() {
			t.Run(name+"/"+format.Name, func(t *testing.T) {
				t.Parallel()
				testkit.CheckGolden(t, "testdata/"+name+"."+format.Name, renderFormat(t, format.Name, check, report.Options{Version: "1.2.3"}))
			})
		}
	}
	t.Run("color", func(t *testing.T) {
		t.Parallel()
		testkit.CheckGolden(t, "testdata/lesson.color", renderFormat(t, "text", lessonCheck(), report.Options{Color: true, Width: 72}))
	})
}

func TestDeterministic(t *testing.T) {
	t.Parallel()
	for _, format := range report.Formats() {
		if diff := cmp.Diff(renderFormat(t, format.Name, hostileCheck(), report.Options{}), renderFormat(t, format.Name, hostileCheck(), report.Options{})); diff != "" {
			t.Errorf("%s differs from run to run:\n%s", format.Name, diff)
		}
	}
}

func renderFormat(t testing.TB, format string, c api.Check, o report.Options) string {
	t.Helper()
	for _, f := range report.Formats() {
		if f.Name != format {
			continue
		}
		var b bytes.Buffer
		if err := f.Write(&b, c, o); err != nil {
			t.Fatal(err)
		}
		return b.String()
	}
	t.Fatalf("no format %s", format)
	return ""
}
