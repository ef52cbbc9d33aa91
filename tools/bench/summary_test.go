package main

import (
	"os"
	"strings"
	"testing"
)

func TestSummarise(t *testing.T) {
	const tables = "\n## Some work\n\nOne run.\n\n### Small\n\n| | s | ratio |\n|---|---:|---:|\n| peer | 2 | 1.00 |\n| assize | 3 | 0.31 |\n\n## Other\n\n### Large\n\n| | s |\n|---|---:|\n| assize | 9 |\n"
	for want, h := range map[string]headline{
		"(#some-work) | CPU | peer | 0.31 | 0.31 | met |": {target: 0.31, table: "Small", column: "ratio"},
		"| 0.31 | 0.30 | **missed** |":                    {target: 0.3, table: "Small", column: "ratio"},
		"| 1.50 |  | **worse** |":                         {table: "Small", column: "s", baseRow: "peer"},
		"| Work | CPU | peer | |  | not measured |":       {table: "Large", column: "s"},
	} {
		h.work, h.measure, h.baseline, h.section, h.row = "Work", "CPU", "peer", "Some work", "assize"
		page, _, err := summarise(summaryBegin+"old\n"+summaryEnd+tables, []headline{h})
		if err != nil || !strings.Contains(page, want) || !strings.HasSuffix(page, tables) || strings.Contains(page, "old") {
			t.Errorf("want %q, got %v:\n%s", want, err, page)
		}
	}
}

func TestSummaryIsCurrent(t *testing.T) {
	page, _ := os.ReadFile("../../docs/benchmarks.md")
	chart, _ := os.ReadFile("../../docs/" + chartFile)
	wantPage, wantChart, err := summarise(string(page), listHeadlines())
	if err != nil || wantPage != string(page) || wantChart != string(chart) {
		t.Errorf("the summary is outdated (%v); run: go run ./tools/bench -summary -page docs/benchmarks.md", err)
	}
}
