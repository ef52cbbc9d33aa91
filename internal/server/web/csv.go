package web

import (
	"encoding/csv"
	"io"
	"strings"
	"time"
	"unicode"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// exportMax is the number of rows that a CSV export can have.
const exportMax = 50_000

// checkExportSize refuses an export that would be incomplete.
func checkExportSize(rows int) error {
	if rows <= exportMax {
		return nil
	}
	return problem.New(api.TooLarge, "cannot export more than %d rows", exportMax).WithHint("narrow the filter and export again")
}

// writeCSV responds with the download ORG-NAME.csv. No cell of it can become a formula.
func (r *request) writeCSV(name string, header []string, rows [][]string) error {
	if err := checkExportSize(len(rows)); err != nil {
		return err
	}
	r.setAttachment(r.org.Name+"-"+name+".csv", "text/csv; charset=utf-8")
	_ = encodeCSV(r.w, header, rows) // fails only if the client is gone
	return nil
}

func encodeCSV(w io.Writer, header []string, rows [][]string) error {
	// Without a byte order mark, Excel assumes a legacy encoding.
	if _, err := io.WriteString(w, "\ufeff"); err != nil {
		return err
	}
	out := csv.NewWriter(w)
	for _, row := range append([][]string{header}, rows...) {
		cells := make([]string, len(row))
		for i, text := range row {
			cells[i] = escapeFormulas(text)
		}
		if err := out.Write(cells); err != nil {
			return err
		}
	}
	out.Flush()
	return out.Error()
}

// escapeFormulas puts an apostrophe before each character that could start a formula. A
// spreadsheet that expects another separator also starts cells in the middle of ours.
func escapeFormulas(text string) string {
	var b strings.Builder
	atStart := true
	for _, c := range text {
		switch {
		case atStart && strings.ContainsRune("=+-@＝＋－＠", c):
			b.WriteByte('\'')
			atStart = false
		case strings.ContainsRune(",;\t\r\n", c):
			atStart = true
		case c != '"' && !unicode.IsSpace(c) && unicode.IsGraphic(c):
			// Importers strip quotes, spaces and invisible characters, so a formula can still start after them.
			atStart = false
		}
		b.WriteRune(c)
	}
	return b.String()
}

// csvTime formats a time for an export. The zero time is an empty cell.
func csvTime(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.UTC().Format(time.RFC3339)
}
