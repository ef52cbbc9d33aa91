package command

import (
	"errors"
	"strings"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/support/textfile"
	"github.com/assize-iac/assize/internal/tofu/diagnostic/ansi"
)

// A detailsFlag reads the report of a named check from a file.
type detailsFlag struct{ text *string }

// AddDetailsFlag adds --details-file, which reads a file into text.
func AddDetailsFlag(cmd *cobra.Command, text *string) {
	cmd.Flags().Var(detailsFlag{text}, "details-file", "attach the first 10,000 characters of `FILE` as plain text")
}

func (f detailsFlag) Set(path string) error {
	data, err := repo.ReadFile(".", path)
	if err != nil {
		return err
	}
	if data, err = textfile.ToUTF8(data); err != nil || !utf8.Valid(data) {
		return errors.New("the file must be UTF-8 or UTF-16 text")
	}
	*f.text = page.Clip(strings.Join(page.Paragraphs(ansi.Strip(string(data))), "\n"), 10_000)
	return nil
}

func (detailsFlag) String() string { return "" }

func (detailsFlag) Type() string { return "string" }
