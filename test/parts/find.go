package main

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/build"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"
)

// kind states which program runs a test, and in which directory.
type kind string

const (
	unit   kind = "unit"   // go test, in the module of the product
	e2e    kind = "e2e"    // go test, in the module test/
	python kind = "python" // pytest, in python/
	page   kind = "page"   // node --test, in test/browser/
)

var directories = map[kind]string{unit: "", e2e: "test/", python: "python/", page: "test/browser/"}

// test is a test function of Go, or a file with tests in another language.
type test struct {
	kind   kind
	file   string   // relative to the checkout
	name   string   // of the function; empty for a file
	parts  []string // empty if a directive is missing
	header string   // of a Go file, up to the name of its package; it has the build constraints
}

func (t test) String() string { return strings.TrimSpace(t.file + " " + t.name) }

func (t test) isIn(parts []string) bool {
	return slices.ContainsFunc(t.parts, func(p string) bool { return slices.Contains(parts, p) })
}

// isCompiled reports whether the name and the constraints of the file select it for a platform and a part.
func (t test) isCompiled(system, processor string, p part) bool {
	c := build.Context{GOOS: system, GOARCH: processor, CgoEnabled: t.kind == e2e, ReleaseTags: build.Default.ReleaseTags,
		OpenFile: func(string) (io.ReadCloser, error) { return io.NopCloser(strings.NewReader(t.header)), nil }}
	if t.kind == unit && p.tag != "" {
		c.BuildTags = []string{p.tag}
	}
	matches, err := c.MatchFile("", path.Base(t.file))
	return matches || err != nil // the compiler reports the error
}

var (
	directive = regexp.MustCompile(`(?m)^(?://|# )sluice:part (.*)$`)
	// nearDirective also matches what its author has meant as a directive.
	nearDirective = regexp.MustCompile(`^//\s*sluice:`)
	testName      = regexp.MustCompile(`^(Test|Fuzz|Example)($|[^a-z])`)
)

// findTests returns all tests of a checkout, in the order of their files.
func findTests(checkout fs.FS) (all []test, _ error) {
	err := fs.WalkDir(checkout, ".", func(file string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() {
			hidden := file != "." && strings.HasPrefix(d.Name(), ".")
			generated := slices.Contains([]string{"bin", "dist", "demo", "bench/data"}, file)
			if hidden || generated || d.Name() == "testdata" || d.Name() == "node_modules" {
				return fs.SkipDir
			}
			return nil
		}
		k, ok := kindOf(file)
		if !ok {
			return nil
		}
		text, err := fs.ReadFile(checkout, file)
		if err != nil {
			return err
		}
		if k == python || k == page {
			if len(directive.FindAllIndex(text, 2)) > 1 {
				return fmt.Errorf("%s has a second line sluice:part: the first applies to all its tests, so move the "+
					"others to a file of their own", file)
			}
			all = append(all, test{kind: k, file: file, parts: strings.Fields(partsIn(string(text)))})
			return nil
		}
		functions, err := goTests(k, file, string(text))
		all = append(all, functions...)
		return err
	})
	return all, err
}

func kindOf(file string) (k kind, ok bool) {
	switch name := path.Base(file); {
	case strings.HasSuffix(name, "_test.go") && strings.HasPrefix(file, directories[e2e]):
		return e2e, true
	case strings.HasSuffix(name, "_test.go"):
		return unit, true
	case (strings.HasPrefix(name, "test_") && strings.HasSuffix(name, ".py")) || strings.HasSuffix(name, "_test.py"):
		return python, true
	case strings.HasSuffix(name, ".test.js"):
		return page, true
	}
	return "", false
}

// partsIn returns the names in the first directive of a text.
func partsIn(text string) string {
	if m := directive.FindStringSubmatch(text); m != nil {
		return m[1]
	}
	return ""
}

func goTests(k kind, file, text string) (all []test, _ error) {
	f, err := parser.ParseFile(token.NewFileSet(), file, text, parser.ParseComments|parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	between := func(from, to token.Pos) string { return text[from-f.FileStart : to-f.FileStart] }
	header := between(f.FileStart, f.Package)
	numUsed, numCalls := 0, 0
	parts := func(comment string) string {
		names := partsIn(comment)
		if names != "" {
			numUsed++
		}
		return names
	}
	if k == unit && countDirectives(f) > 0 {
		return nil, fmt.Errorf(`%s has a line sluice:part, which go test would ignore: begin the test with `+
			`testpart.Only(t, "NAME") instead`, file)
	}
	ofFile := parts(header)
	if k == unit {
		ofFile = makeTest
	}
	for _, declaration := range f.Decls {
		function, ok := declaration.(*ast.FuncDecl)
		if !ok || function.Recv != nil || !testName.MatchString(function.Name.Name) || function.Name.Name == "TestMain" {
			continue
		}
		own := ""
		if k == unit {
			own = partsCalled(function)
			if own != "" {
				numCalls++
			}
		} else if function.Doc != nil {
			own = parts(between(function.Doc.Pos(), function.Doc.End()))
		}
		all = append(all, test{kind: k, file: file, name: function.Name.Name,
			parts: strings.Fields(cmp.Or(own, ofFile)), header: between(f.FileStart, f.Name.End())})
	}
	if countDirectives(f) != numUsed {
		return nil, fmt.Errorf("%s has a directive without an effect: write one line //sluice:part NAME... "+
			"directly above a test, or before the package clause", file)
	}
	if k == unit && countCalls(f) != numCalls {
		return nil, fmt.Errorf("%s calls testpart.Only where no part would find it: make the call the first statement "+
			"of a test, with the names in quotes", file)
	}
	return all, nil
}

// partsCalled returns the names that the first statement of a test passes to testpart.Only.
func partsCalled(function *ast.FuncDecl) string {
	if len(function.Body.List) == 0 {
		return ""
	}
	first, ok := function.Body.List[0].(*ast.ExprStmt)
	if !ok {
		return ""
	}
	var names []string
	for _, argument := range argumentsOfOnly(first.X) {
		if name, ok := argument.(*ast.BasicLit); ok {
			names = append(names, strings.Trim(name.Value, `"`))
		}
	}
	return strings.Join(names, " ")
}

// argumentsOfOnly returns nil unless the node is a call of testpart.Only.
func argumentsOfOnly(n ast.Node) []ast.Expr {
	if call, ok := n.(*ast.CallExpr); ok && types.ExprString(call.Fun) == "testpart.Only" {
		return call.Args
	}
	return nil
}

func countCalls(f *ast.File) (n int) {
	for node := range ast.Preorder(f) {
		if argumentsOfOnly(node) != nil {
			n++
		}
	}
	return n
}

func countDirectives(f *ast.File) (n int) {
	for _, group := range f.Comments {
		for _, comment := range group.List {
			if nearDirective.MatchString(comment.Text) {
				n++
			}
		}
	}
	return n
}
