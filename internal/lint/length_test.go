package lint

import (
	"go/ast"
	"go/token"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// TestMessagesFitIntoFourLines measures the notes and errors that the source can build, also those that no test prints.
// It follows constants, local variables and functions that return a string, and takes the longest text of each. Any
// other part counts as a short name.
func TestMessagesFitIntoFourLines(t *testing.T) {
	all := slices.DeleteFunc(sources(t), func(s source) bool { return s.isTest() || under(s.dir, "bench") })
	declared := declarationsOf(all)
	for _, s := range all {
		for _, d := range s.file.Decls {
			ast.Inspect(d, func(n ast.Node) bool {
				call, ok := n.(*ast.CallExpr)
				if !ok || !slices.Contains(messageMakers, calledName(call)) {
					return true
				}
				text := scope{declared: declared, pkg: path.Base(s.dir), in: d}.text(call)
				if lines := linesOf("sluice: " + text); lines > 4 {
					t.Errorf("%s: the message can have %d lines of 80 columns, more than 4: %s",
						s.fset.Position(call.Pos()), lines, text)
				}
				return false
			})
		}
	}
}

// messageMakers are the functions that make a note or an error.
var messageMakers = []string{"Failf", "Errorf", "New", "usagef", "bad", "Note", "Notef", "Warning", "Warningf", "note",
	"warn"}

// shortName stands for a part of a message that is not known.
const shortName = "NAME_OR_ID"

// abbreviations are typical results of the functions that abbreviate a long part.
var abbreviations = map[string]string{
	"NameSome":  strings.Repeat("NAME_OR_ID, ", 3) + "NAME_OR_ID and 100 more",
	"NameFirst": strings.Repeat("NAME_OR_ID, ", 2) + "NAME_OR_ID and 100 more",
	"Name":      shortName, // of a type, which brief.Message abbreviates
	"NumberOf":  "100 files",
	"Counted":   "100 files",
}

var (
	verb    = regexp.MustCompile(`%[-+#.\d]*(\[\d\])?[a-zA-Z%]`)
	command = regexp.MustCompile("`sluice [^`]*`")
)

// linesOf returns the number of lines that a terminal with 80 columns needs for a message, apart from its commands.
func linesOf(message string) int {
	message, _, _ = strings.Cut(message, "\n")
	lines, column := 1, -1
	for word := range strings.FieldsSeq(command.ReplaceAllString(message, "COMMAND")) {
		if column += 1 + len(word); column > 80 {
			lines, column = lines+1, len("  ")+len(word)
		}
	}
	return lines
}

// declarationsOf returns the values of the constants and variables, and the functions that return a string, by
// PACKAGE.NAME. A name with several declarations has nil.
func declarationsOf(all []source) map[string]ast.Node {
	declared := map[string]ast.Node{}
	for _, s := range all {
		add := func(name *ast.Ident, n ast.Node) {
			key := path.Base(s.dir) + "." + name.Name
			if _, taken := declared[key]; taken {
				n = nil
			}
			declared[key] = n
		}
		ast.Inspect(s.file, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.ValueSpec:
				for i, value := range n.Values {
					add(n.Names[i], value)
				}
			case *ast.FuncDecl:
				if results := n.Type.Results; results.NumFields() == 1 && lastName(results.List[0].Type) == "string" {
					add(n.Name, n)
				}
				return false
			}
			return true
		})
	}
	return declared
}

func calledName(call *ast.CallExpr) string { return lastName(call.Fun) }

// lastName returns the name in NAME or X.NAME; "" for another expression.
func lastName(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.Ident:
		return e.Name
	case *ast.SelectorExpr:
		return e.Sel.Name
	}
	return ""
}

// scope is the place of an expression.
type scope struct {
	declared map[string]ast.Node
	pkg      string
	in       ast.Node   // the declaration
	callers  []ast.Node // the declarations that have led here
}

// text returns the longest text of an expression.
func (s scope) text(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.BasicLit:
		if text, err := strconv.Unquote(e.Value); err == nil {
			return text
		}
	case *ast.BinaryExpr:
		return s.text(e.X) + s.text(e.Y)
	case *ast.CallExpr:
		return s.result(e)
	case *ast.Ident:
		if text, ok := s.variable(e); ok {
			return text
		}
	}
	return s.named(e)
}

// result returns the longest text of a call.
func (s scope) result(call *ast.CallExpr) string {
	name, args := calledName(call), call.Args
	if text, ok := abbreviations[name]; ok {
		return text
	}
	if name != "Sprintf" && name != "Phrasef" && !slices.Contains(messageMakers, name) {
		return s.named(call.Fun)
	}
	for len(args) > 1 && (name == "bad" && len(args) == len(call.Args) || classifies(args[0])) {
		args = args[1:]
	}
	if len(args) == 0 {
		return shortName
	}
	next := 0
	return verb.ReplaceAllStringFunc(s.text(args[0]), func(v string) string {
		if _, index, ok := strings.Cut(v, "["); ok {
			next = int(index[0]-'0') - 1
		}
		if v == "%%" {
			return "%"
		}
		next++
		switch {
		case strings.HasSuffix(v, "d"):
			return "100"
		case next >= len(args):
			return shortName
		}
		return s.text(args[next])
	})
}

// classifies reports whether an argument is the reason of a failure or the code of a note.
func classifies(e ast.Expr) bool {
	name := strings.ToLower(lastName(e))
	return strings.HasPrefix(name, "reason") || strings.HasPrefix(name, "code")
}

// variable returns the longest text that a local variable gets before its use, with the longest one that is appended.
func (s scope) variable(use *ast.Ident) (text string, found bool) {
	appended := ""
	ast.Inspect(s.in, func(n ast.Node) bool {
		if n == nil || n.Pos() > use.Pos() || leftBefore(n, use) {
			return false
		}
		a, ok := n.(*ast.AssignStmt)
		if !ok || a.End() > use.Pos() || len(a.Lhs) != len(a.Rhs) {
			return true
		}
		for i, target := range a.Lhs {
			if name, ok := target.(*ast.Ident); !ok || name.Name != use.Name {
				continue
			}
			found = true
			switch value := s.text(a.Rhs[i]); a.Tok {
			case token.DEFINE:
				text, appended = value, ""
			case token.ADD_ASSIGN:
				appended = longer(appended, value)
			default:
				text = longer(text, value)
			}
		}
		return true
	})
	return text + appended, found
}

// leftBefore reports whether a node is a block that returns before it reaches an expression.
func leftBefore(n ast.Node, e ast.Expr) bool {
	block, ok := n.(*ast.BlockStmt)
	if !ok || len(block.List) == 0 || block.End() > e.Pos() {
		return false
	}
	_, returns := block.List[len(block.List)-1].(*ast.ReturnStmt)
	return returns
}

// named returns the longest text of a constant or of the results of a function.
func (s scope) named(e ast.Expr) string {
	inner := scope{declared: s.declared, pkg: s.pkg, callers: append(slices.Clip(s.callers), s.in)}
	if selector, ok := e.(*ast.SelectorExpr); ok && s.declared[lastName(selector.X)+"."+selector.Sel.Name] != nil {
		inner.pkg = lastName(selector.X)
	}
	if inner.in = s.declared[inner.pkg+"."+lastName(e)]; inner.in == nil || slices.Contains(inner.callers, inner.in) {
		return shortName
	}
	if value, ok := inner.in.(ast.Expr); ok {
		return inner.text(value)
	}
	text := ""
	ast.Inspect(inner.in, func(n ast.Node) bool {
		if r, ok := n.(*ast.ReturnStmt); ok && len(r.Results) == 1 {
			text = longer(text, inner.text(r.Results[0]))
		}
		_, isOtherFunction := n.(*ast.FuncLit)
		return !isOtherFunction
	})
	return text
}

func longer(a, b string) string {
	if len(b) > len(a) {
		return b
	}
	return a
}
