package lint

import (
	"fmt"
	"go/ast"
	"go/types"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// readersOfData are the packages whose errors can end in a read list, a history or the message of a delete.
var readersOfData = []string{"formats", "columns", "shuffle", "dataset/recordfile", "dataset/unify", "dataset/hive",
	"dataset/filter", "dataset/contract", "dataset/scope", "plan/input", "plan/schema", "plan/survey", "plan/rowchange"}

var (
	// beforeValue matches the end of a text after which a message quotes data.
	beforeValue = regexp.MustCompile(`\b(value|values|text|string|number|row|such as|begins with) $`)
	// shorteners abbreviate a value.
	shorteners = []string{"brief.Value", "record.Shorten"}
)

// checkValues finds the errors that quote data without saying so. Nothing could hide it then.
func checkValues(s source) (found []string) {
	if s.isTest() || !anyUnder(s.dir, readersOfData) {
		return nil
	}
	ast.Inspect(s.file, func(n ast.Node) bool {
		call, ok := n.(*ast.CallExpr)
		if !ok {
			return true
		}
		maker, args := types.ExprString(call.Fun), call.Args
		if maker == "model.Failf" {
			args = args[1:]
		} else if maker != "fmt.Errorf" && maker != "model.Errorf" && maker != "model.Phrasef" {
			return true
		}
		format := literalText(args[0])
		for i, at := range verb.FindAllStringIndex(strings.ReplaceAll(format, "%%", "__"), len(args)-1) {
			isMarked := calls(args[i+1], "model.Value")
			isData := calls(args[i+1], shorteners...) || (format[at[1]-1] == 'q' && beforeValue.MatchString(format[:at[0]]))
			if (isData && !isMarked) || (isMarked && maker == "fmt.Errorf") {
				found = append(found, fmt.Sprintf("%s is data: pass it as a model.Value to model.Failf or model.Errorf",
					types.ExprString(args[i+1])))
			}
		}
		return true
	})
	return found
}

// literalText joins the strings in a literal or a sum.
func literalText(e ast.Expr) (text string) {
	switch e := e.(type) {
	case *ast.BasicLit:
		text, _ = strconv.Unquote(e.Value) // a number has none
	case *ast.BinaryExpr:
		text = literalText(e.X) + literalText(e.Y)
	}
	return text
}

// calls reports whether an expression is a call of one of some functions.
func calls(e ast.Expr, functions ...string) bool {
	call, ok := e.(*ast.CallExpr)
	return ok && slices.Contains(functions, types.ExprString(call.Fun))
}
