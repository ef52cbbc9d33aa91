package daemon

import (
	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/server/notify"
	"github.com/assize-iac/assize/internal/support/problem"
)

// MailSettings name the SMTP server for email notifications (docs/reference/notifications.md#email).
type MailSettings struct{ URL, User, Password, From string }

func (s *MailSettings) flagTable() []Setting {
	return withVariables([]Setting{
		{Flag: "smtp-url", Value: textValue{&s.URL, "URL"}, Meaning: "mail server for notifications: smtp://, smtps:// or smtp+plain:// and HOST[:PORT]", Default: "no email"},
		{Flag: "smtp-from", Value: textValue{&s.From, "ADDRESS"}, Meaning: "sender of email notifications"},
		{Flag: "smtp-user", Value: textValue{&s.User, "NAME"}, Meaning: "user on the mail server"},
		{Variable: "ASSIZE_SMTP_PASSWORD", Value: textValue{&s.Password, "SECRET"}, secret: true, Meaning: "password of --smtp-user"},
	})
}

func (s *MailSettings) validate() error {
	_, err := s.mailServer()
	return err
}

// mailServer returns nil if no mail server is configured.
func (s *MailSettings) mailServer() (*notify.MailServer, error) {
	m, err := notify.NewMailServer(s.URL, s.User, s.Password, s.From)
	if err != nil {
		return nil, problem.New(api.Invalid, "invalid %w", err).WithHint("--smtp-url smtp://mail.example.com --smtp-from assize@example.com")
	}
	return m, nil
}
