package control

import (
	"context"
	"net/url"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/server/sealed"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/support/redact"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

// A Variable is a variable for display, without any sensitive value
// (docs/reference/secrets.md#sensitive-values).
type Variable struct {
	postgres.Variable
	Shown string // the plaintext value; "" if sensitive
}

// decryptVariables returns variables for display. It decrypts only the values that are not sensitive.
func (c *Control) decryptVariables(ctx context.Context, all ...postgres.Variable) ([]Variable, error) {
	shown := make([]Variable, 0, len(all))
	for _, x := range all {
		v := Variable{Variable: x}
		if !x.Sensitive {
			value, err := sealed.Open(ctx, c.keys, valueOf(x.ID), x.Value)
			if err != nil {
				return nil, err
			}
			v.Shown = string(value)
		}
		shown = append(shown, v)
	}
	return shown, nil
}

func valueOf(variable string) sealed.Location {
	return sealed.Location{ID: variable, Field: postgres.VariableValue}
}

// Variables returns the variables of a stack or set.
func (c *Control) Variables(ctx context.Context, who identity.Principal, of string) ([]Variable, error) {
	var all []postgres.Variable
	err := c.View(ctx, func(v *postgres.View) (err error) {
		all, err = v.Variables(ctx, who, of)
		return err
	})
	if err != nil {
		return nil, err
	}
	return c.decryptVariables(ctx, all...)
}

// EffectiveVariables returns the variables that a stack's runs receive
// (docs/reference/secrets.md#variable-precedence).
func (c *Control) EffectiveVariables(ctx context.Context, who identity.Principal, stack string) ([]Variable, error) {
	var all []postgres.Variable
	err := c.View(ctx, func(v *postgres.View) (err error) {
		all, err = v.EffectiveVariables(ctx, who, stack)
		return err
	})
	if err != nil {
		return nil, err
	}
	return c.decryptVariables(ctx, all...)
}

// Variable returns one variable of a stack or set.
func (c *Control) Variable(ctx context.Context, who identity.Principal, of, id string) (Variable, error) {
	var x postgres.Variable
	err := c.View(ctx, func(v *postgres.View) (err error) {
		x, err = v.Variable(ctx, who, of, id)
		return err
	})
	return c.showOne(ctx, x, err)
}

// ReadVariable is [Control.Variable] within a transaction.
func (c *Control) ReadVariable(ctx context.Context, v *postgres.View, who identity.Principal, of, id string) (Variable, error) {
	x, err := v.Variable(ctx, who, of, id)
	return c.showOne(ctx, x, err)
}

func (c *Control) showOne(ctx context.Context, x postgres.Variable, err error) (Variable, error) {
	if err != nil {
		return Variable{}, err
	}
	shown, err := c.decryptVariables(ctx, x)
	if err != nil {
		return Variable{}, err
	}
	return shown[0], nil
}

// EncryptVariable gives a new variable its ID and encrypted value.
func (c *Control) EncryptVariable(ctx context.Context, x postgres.Variable, value string) (_ postgres.Variable, err error) {
	x.ID = postgres.NewVariableID()
	x.Value, err = c.encryptValue(ctx, x.ID, value)
	return x, err
}

// CreateVariable creates a variable in a stack or variable set.
func (c *Control) CreateVariable(ctx context.Context, who identity.Principal, of string, x postgres.Variable, value string) (Variable, error) {
	x, err := c.EncryptVariable(ctx, x, value)
	if err != nil {
		return Variable{}, err
	}
	var created postgres.Variable
	err = c.Update(ctx, func(u *postgres.Update) (err error) {
		created, err = u.CreateVariable(ctx, who, of, x)
		return err
	})
	return c.showOne(ctx, created, err)
}

// ChangeVariable updates a variable in a stack or variable set. A nil value keeps the stored one.
func (c *Control) ChangeVariable(ctx context.Context, who identity.Principal, of, id string, with postgres.VariableChange, value *string) (Variable, error) {
	if value != nil {
		var err error
		if with.Value, err = c.encryptValue(ctx, id, *value); err != nil {
			return Variable{}, err
		}
	}
	var changed postgres.Variable
	err := c.Update(ctx, func(u *postgres.Update) (err error) {
		changed, err = u.ChangeVariable(ctx, who, of, id, with)
		return err
	})
	return c.showOne(ctx, changed, err)
}

// CheckVariableValue refuses a value of x that would fail every run. The Terraform Cloud API stores such values.
func CheckVariableValue(x postgres.Variable, value string) error {
	switch {
	case x.Category == "env":
		if err := attempt.CheckEnvSize(x.Key, value); err != nil {
			return problem.New(api.Invalid, "%w", err).WithHint("store it as a Terraform variable, which can have 256 KiB")
		}
	case x.HCL:
		if err := attempt.CheckHCL(value); err != nil {
			return problem.New(api.Invalid, "invalid HCL in variable %.100q: %w", x.Key, err).WithHint(`write it as in a .tfvars file, such as {a = "b"}, or store it as a string`)
		}
	}
	return nil
}

// encryptValue encrypts a value, rejecting any that cannot be passed in an argument or environment
// variable. Errors never quote it.
func (c *Control) encryptValue(ctx context.Context, variable, value string) ([]byte, error) {
	if strings.ContainsRune(value, 0) {
		return nil, problem.New(api.Invalid, "invalid variable value: must not contain a NUL byte")
	}
	return sealed.Encrypt(ctx, c.keys, valueOf(variable), []byte(value))
}

// namesSomethingElse matches the names that identify or configure a secret, and those of dynamic credentials' settings.
var namesSomethingElse = lazy.Regexp(`(?i)^TFC_|_(name|id|arn|path|file|ttl|version|type|length|days|count|prefix)s?$`)

// IsLikelySecret reports whether a variable is sensitive unless the user says otherwise.
func IsLikelySecret(key, value string) bool {
	if address, err := url.Parse(value); err == nil {
		if _, hasPassword := address.User.Password(); hasPassword {
			return true
		}
	}
	isSwitch := value == "true" || value == "false"
	isNamed := redact.Setting.IsSecret(key) || redact.Attribute.IsSecret(key) || strings.HasSuffix(strings.ToLower(key), "app_key")
	return isNamed && !namesSomethingElse().MatchString(key) && !isSwitch
}
