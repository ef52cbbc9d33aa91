package spec

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"slices"

	"cuelang.org/go/cue/token"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/confine"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Work names the child process's task, which [Evaluate] implements.
const Work = "specify"

// Limits bound the evaluator process. Zero means the default.
type Limits = confine.Limits

// ConfigMax limits the size of a compiled specification, in bytes.
const ConfigMax = 64 << 20

// An Evaluation is one specification in a confined process. Call its methods in the order in which
// they are declared, once each.
//
// A limit error lists any potentially expensive constructs in the source, because the point at
// which the process died is unknown.
type Evaluation struct {
	script  script
	process *confine.Process
	task    confine.Task
	heavy   []string // positions of the potentially expensive constructs
}

// Begin reads a specification and starts the process.
func Begin(root Root, limits Limits) (*Evaluation, error) {
	r, err := readSpecification(root, func(string, token.Pos) {})
	if err != nil {
		return nil, err
	}
	if limits.Response == 0 {
		limits.Response = ConfigMax
	}
	e := &Evaluation{script: r.script, task: confine.Task{Work: Work, Limits: limits, Words: confine.Messages{
		Do: "evaluate " + root.Name, Doing: "evaluating", Subject: "it", Response: "the generated configuration",
		LessWork:     "look for nested loops, large generated lists, repeatedly doubled strings or lists, and combinations of many disjunctions",
		TooLargeHint: "split the specification into several stacks",
	}}}
	if e.process, err = e.task.Start(); err != nil {
		return nil, err
	}
	a, err := e.sendRequest(request{Op: opParse, Script: &r.script}, nil)
	if err != nil {
		e.Close()
		return nil, err
	}
	e.heavy = a.Heavy
	return e, nil
}

// Texts returns the digests of the specification's source files, by path relative to its directory.
func (e *Evaluation) Texts() map[string]string {
	all := map[string]string{}
	for name, data := range e.script.Files {
		all[e.script.displayPath(name)] = fmt.Sprintf("sha256:%x", sha256.Sum256(data))
	}
	return all
}

// Requirements returns the specification's prerequisites for compilation.
func (e *Evaluation) Requirements() (Required, error) {
	a, err := e.sendRequest(request{Op: opRequire}, nil)
	if err != nil {
		return Required{}, err
	}
	return *a.Required, nil
}

// SetTools supplies the tool and provider schemas, as a [Tools] in JSON. It may be retried after an
// error. Requirements does not need it.
func (e *Evaluation) SetTools(tools []byte) error {
	_, err := e.sendRequest(request{Op: opSetTools}, tools)
	return err
}

// Compile returns the compiled specification.
func (e *Evaluation) Compile() (*Specification, error) {
	a, err := e.sendRequest(request{Op: opCompile}, nil)
	return a.Specification, err
}

// Interrupt kills the process, failing any pending request. It may be called from any goroutine.
func (e *Evaluation) Interrupt() { e.process.Kill() }

// Close ends the process.
func (e *Evaluation) Close() { e.process.Close() }

// sendRequest sends a request to the process. Errors caused by the specification are of type [Error].
func (e *Evaluation) sendRequest(req request, raw []byte) (response, error) {
	body, err := e.process.Call(req, raw)
	if err != nil {
		return response{}, e.processError(err)
	}
	var a response
	if err := confine.Decode(body, &a); err != nil || !a.isResponseTo(req.Op) {
		e.Close()
		return response{}, e.processError(e.task.Improper())
	}
	return a, a.Error.toError()
}

// processError converts the error of a child process that did not respond into an [Error] of the specification. An
// error that means that the system could not run the process is returned unchanged.
func (e *Evaluation) processError(err error) error {
	code := problem.Code(err)
	if code == api.Unavailable {
		return err
	}
	p := problem.New(code, "%s", err.Error())
	if code == api.Limited {
		p.Message = withPositions(p.Message, e.heavy)
	}
	return (&Error{problem: p}).WithHint("%s", problem.Hint(err))
}

// Operations of the child process.
const (
	opParse    = "parse"   // parses the specification's CUE files
	opRequire  = "require" // finds the required providers
	opSetTools = "equip"   // supplies the schemas of the tool and the providers
	opCompile  = "compile"
)

type request struct {
	Op     string
	Script *script // only for opParse
}

// A response is the result or error of one request.
type response struct {
	Heavy         []string       // result of opParse: positions of potentially expensive constructs
	Required      *Required      // result of opRequire
	Specification *Specification // result of opCompile
	Error         *failure
}

// isResponseTo reports whether the response matches op.
func (a response) isResponseTo(op string) bool {
	if a.Error != nil {
		return a.Error.Message != "" && slices.Contains(api.Codes(), a.Error.Code) && a.Required == nil && a.Specification == nil
	}
	return (a.Required != nil) == (op == opRequire) && (a.Specification != nil) == (op == opCompile)
}

// A failure is an error as the child process sends it to its parent: the code, message and hint, without the cause.
type failure struct {
	Code          api.Code
	Message, Hint string
	Specification bool // the error is an [Error], which the specification has caused
}

func encodeFailure(err error) *failure {
	if err == nil {
		return nil
	}
	_, wrong := err.(*Error)
	return &failure{Code: problem.Code(err), Message: err.Error(), Hint: problem.Hint(err), Specification: wrong}
}

func (f *failure) toError() error {
	if f == nil {
		return nil
	}
	p := &problem.Error{Code: f.Code, Message: f.Message, Hint: f.Hint}
	if f.Specification {
		return &Error{problem: p}
	}
	return p
}

// Evaluate returns the child's handler for the requests of one [Evaluation].
func Evaluate() confine.Handler {
	go limitGarbage()
	var w worker
	return func(head, raw []byte) ([]byte, bool) {
		var req request
		if err := confine.Decode(head, &req); err != nil {
			return nil, false
		}
		a, sane := w.handleSafely(req, raw)
		data, err := json.Marshal(a)
		if err != nil {
			return nil, false
		}
		return data, sane
	}
}

// A worker holds a specification in the child process.
type worker struct {
	src   *source
	tools *Toolbox
}

// handleSafely handles a request. sane is false if CUE panicked, which leaves its state undefined.
func (w *worker) handleSafely(req request, raw []byte) (a response, sane bool) {
	defer func() {
		if recover() != nil {
			a, sane = response{Error: encodeFailure(invalidError("evaluating %s: CUE panicked", w.scriptName(req)).
				WithHint("this is a bug in CUE; remove parts of the specification to isolate it, and report it"))}, false
		}
	}()
	err := w.handleRequest(req, raw, &a)
	if err != nil {
		a = response{Error: encodeFailure(err)}
	}
	return a, true
}

func (w *worker) scriptName(req request) string {
	if req.Script != nil {
		return req.Script.Name
	}
	return w.src.Name
}

func (w *worker) handleRequest(req request, raw []byte, a *response) (err error) {
	switch {
	case req.Op == opParse && req.Script != nil:
		if w.src, err = parseScript(*req.Script); err == nil {
			a.Heavy = w.src.describeExpensive()
		}
	case req.Op == opRequire && w.src != nil:
		var required Required
		required, err = w.src.providerRequirements()
		a.Required = &required
	case req.Op == opSetTools && w.src != nil:
		var tools Tools
		if err = json.Unmarshal(raw, &tools); err == nil {
			var box Toolbox
			box, err = tools.Decode(func(typ string) bool { return w.src.words[typ] })
			w.tools = &box
		}
	case req.Op == opCompile && w.tools != nil:
		a.Specification, err = w.src.compileSpecification(*w.tools)
	default:
		err = problem.New(api.Internal, "unknown request")
	}
	return err
}
