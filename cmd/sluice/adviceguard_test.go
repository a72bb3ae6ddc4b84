package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/internal/testpart"
)

// readOnlyVerbs change no dataset and no table. A new verb counts as one that does, until it is listed here.
var readOnlyVerbs = []string{"plan", "verify", "status", "read", "get", "describe", "wait", "logs", "cancel", "health",
	"coordinator", "executor", "tls", "ui", "version"}

// notAdvice are parts of the texts that name another verb, and recommend no change of data.
var notAdvice = []string{
	// help
	"sluice gen events --out landing", "let jobs run commands (sluice query --exec)",
	"needs an INPUT and the FILE", "use this flag with `sluice repartition", "a table cannot be a single file",
	"write directories without --single-file", "convert writes all rows to one file",
	// another command has the feature
	"the query is not a SELECT statement",
	"`sluice convert` writes all rows to a file", "use `sluice query` for that",
	"or use `sluice query`", "`sluice query` reads the parts of lists",
	"it is for a single file: use `sluice convert`", "by a condition, use `sluice delete --where`",
	"`sluice query` can copy a column", "compute other columns with `sluice query`", "compute the column with `sluice query`",
	"or compute it with `sluice query`", "change its values with `sluice query`",
	"which `sluice query` computes", "that `sluice query` computes",
	"compute a column with `sluice query`", "`sluice query` computes other columns", "by a list with `sluice query`",
	"filter by a list with `sluice query`", "(use `sluice query` for that)",
	// commands that print rows
	"is a device or a pipe",
	"a terminal cannot show an Arrow stream", "--input result=DIR` without a coordinator", "`sluice query ... | PROGRAM`",
	"count(*) as num_rows from t", "`sluice keep --dry-run --catalog", "`sluice head FILE` shows",
	// statements about a command
	"it names the rows that `sluice delete` removes", "it is an option of `sluice keep`, and of",
	"`sluice submit --wait` waits for the end", "kept for sluice resume", "has ended the job in the table",
	"it is an option of `sluice compact`, and of", "or sluice gc, has claimed the output",
	"For sluice run -f or sluice submit -f", "Jobs appear here when",
	// test_an_expiry_spares_a_registered_copy in python/tests follows it
	"cannot tell which of the two is the original",
}

// followedElsewhere has the entry of TestAdviceWorks or the test that runs the command of a text. The key is a part of
// the text, or its file if the text is only the words of the command.
var followedElsewhere = map[string]string{
	"plan/compiled/tablecommand.go":            "a fraction in Parquet for Iceberg",
	"model/layout/explain.go":                  "too many files",
	"sluice compact --unify ":                  "unify after a new column",
	"plan/input/compact/otherformat.go":        "compact recommends a merge of text",
	"plan/output/neighbours/check.go":          "more categories than the other days",
	"plan/output/neighbours/repairfiles.go":    "TestNeighboursLendTheirTypes",
	"node/web/advice/delays.go":                "status recommends compact",
	"`PROGRAM | sluice repartition - ...`":     "TestRowsFromStandardInput",
	"run `sluice gc` on the table":             "TestKilledAtEveryChangeOfATable",
	"coordinator/core/publish.go":              "TestGCUndoesAnAppendThatCouldNotBeUndone",
	"`sluice gc` ends the job later":           "TestCommitOfAKilledJobArrivesLate",
	"is replacing the files in":                "TestKilledWhileNamesAreReplaced",
	"which an unfinished job has read":         "TestAnUnfinishedJobKeepsItsVersions",
	"for example with sluice query":            "TestAzure",
	"first convert the old ones with":          "TestGlueHasTheStoredTypes",
	"which adds _1 to the second name":         "TestFieldsThatDifferInCaseCanBecomeJSON",
	"plan/query/stages/numbered.go":            "TestAQueryNeverTakesAColumnForOneInAnotherCase",
	"sluice convert  NEW ":                     "an upsert into a single file",
	"`sluice repartition - --coordinator ...`": "TestAdviceForStandardInputOnACluster",
}

func TestEveryRecommendedCommandHasATest(t *testing.T) {
	testpart.Only(t, "slow")
	texts, tests := readSource(t, "../..")
	command := changingCommand()
	var known []string
	for _, a := range allAdvice {
		known, tests = append(known, a.says), append(tests, a.name)
	}
	listed := slices.Clone(notAdvice)
	for part, test := range followedElsewhere {
		listed = append(listed, part)
		if !slices.Contains(tests, test) {
			t.Errorf("followedElsewhere names %q, which is neither a test nor an entry", test)
		}
	}
	known = append(known, listed...)
	texts = slices.DeleteFunc(texts, func(s sourceText) bool { return !command.MatchString(s.text) })
	for _, s := range texts {
		if !slices.ContainsFunc(known, s.contains) {
			t.Errorf("%s: %q\nrecommends a command: add an entry with addAdvice, or a part of the text to notAdvice",
				s.place, s.text)
		}
	}
	for _, part := range listed {
		if !slices.ContainsFunc(texts, func(s sourceText) bool { return s.contains(part) }) {
			t.Errorf("no text with a command contains %q: remove it from its list", part)
		}
	}
}

// changingCommand matches the beginning of a command that can change data.
func changingCommand() *regexp.Regexp {
	var verbs []string
	for _, c := range testRoot().Commands() {
		if !slices.Contains(readOnlyVerbs, c.Name()) {
			verbs = append(verbs, c.Name())
		}
	}
	return regexp.MustCompile(`\bsluice (` + strings.Join(verbs, "|") + `)\b`)
}

// sourceText is a string of the source, or several that are joined with + or are the words of a command.
type sourceText struct{ place, text string }

func (s sourceText) contains(part string) bool {
	return strings.Contains(s.text, part) || strings.Contains(s.place, "/"+part+":")
}

var testFunction = regexp.MustCompile(`(?m)^func (Test\w+)`)

// readSource returns the texts of the product, except those of the help, and the names of all tests.
func readSource(t *testing.T, root string) (texts []sourceText, tests []string) {
	files := token.NewFileSet()
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if err != nil || path == root {
			return err
		}
		isOther := d.Name()[0] == '.' || slices.Contains([]string{"bin", "bench", "testdata", "node_modules"}, d.Name())
		if d.IsDir() && isOther {
			return fs.SkipDir
		}
		if !strings.HasSuffix(path, ".go") {
			return nil
		}
		source, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		if strings.HasSuffix(path, "_test.go") {
			for _, m := range testFunction.FindAllSubmatch(source, -1) {
				tests = append(tests, string(m[1]))
			}
			return nil
		}
		if strings.HasPrefix(path, filepath.Join(root, "test")+"/") {
			return nil
		}
		file, err := parser.ParseFile(files, path, source, parser.SkipObjectResolution)
		if err == nil {
			texts = append(texts, textsOfFile(files, file)...)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return texts, tests
}

func textsOfFile(files *token.FileSet, file *ast.File) (texts []sourceText) {
	ast.Inspect(file, func(n ast.Node) bool {
		var text string
		switch n := n.(type) {
		case *ast.KeyValueExpr:
			key, ok := n.Key.(*ast.Ident)
			return !ok || !slices.Contains([]string{"Short", "Long", "Example"}, key.Name)
		case *ast.CompositeLit:
			text = wordsOfCommand(n.Elts)
		case *ast.CallExpr:
			if text = wordsOfCommand(n.Args); slices.ContainsFunc(n.Args, isMarkedCommand) {
				for _, arg := range n.Args {
					text += joinedText(arg) + " "
				}
			}
		case *ast.BasicLit, *ast.BinaryExpr:
			text = joinedText(n)
		}
		if text != "" {
			texts = append(texts, sourceText{files.Position(n.Pos()).String(), text})
		}
		return text == ""
	})
	return texts
}

// isMarkedCommand reports whether an argument is a call of model.Command.
func isMarkedCommand(arg ast.Expr) bool {
	call, ok := arg.(*ast.CallExpr)
	return ok && types.ExprString(call.Fun) == "model.Command"
}

// joinedText returns the strings within a literal or a sum; "" for other operations.
func joinedText(n ast.Node) (text string) {
	if operation, ok := n.(*ast.BinaryExpr); ok && operation.Op != token.ADD {
		return ""
	}
	ast.Inspect(n, func(n ast.Node) bool {
		if literal, ok := n.(*ast.BasicLit); ok && literal.Kind == token.STRING {
			part, _ := strconv.Unquote(literal.Value) // the parser has checked it
			text += part
		}
		return true
	})
	return text
}

// wordsOfCommand joins a list of strings that begins with the name of the program; it returns "" for another list.
func wordsOfCommand(list []ast.Expr) string {
	if len(list) == 0 {
		return ""
	}
	if first, ok := list[0].(*ast.BasicLit); !ok || first.Value != `"sluice"` {
		return ""
	}
	var words []string
	for _, e := range list {
		words = append(words, joinedText(e))
	}
	return strings.Join(words, " ")
}
