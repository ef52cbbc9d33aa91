package page

import (
	"fmt"
	"strings"

	"github.com/assize-iac/assize/internal/support/manual"
)

// Annotation returns the workflow command that makes GitHub's runner show a text. kind is error, warning or notice.
// Line breaks and % are escaped, and so are commas and colons in properties, because the runner treats them as syntax
// (docs/reference/report.md#every-format). The texts first pass through [Disarm], because other services read this log
// too.
func Annotation(kind, title, text string) string { return FileAnnotation(kind, "", 0, title, text) }

// FileAnnotation is [Annotation] at a line of a file, unless file is "".
func FileAnnotation(kind, file string, line int, title, text string) string {
	data := strings.NewReplacer("%", "%25", "\r", "%0D", "\n", "%0A")
	property := strings.NewReplacer("%", "%25", "\r", "%0D", "\n", "%0A", ":", "%3A", ",", "%2C")
	position := ""
	if file != "" {
		position = fmt.Sprintf("file=%s,line=%d,", property.Replace(disarmText(Visible(file))), line)
	}
	return fmt.Sprintf("::%s %stitle=%s::%s\n", kind, position,
		property.Replace(disarmText(Visible(title))), data.Replace(disarmText(strings.Join(Paragraphs(manual.WithCommands(text)), "\n"))))
}

func disarmText(text string) string { return string(Disarm([]byte(text))) }
