package lint

import (
	"bytes"
	"encoding/json"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// listed is a package in the output of `go list`.
type listed struct {
	ImportPath, Dir   string // the path ends with " [PACKAGE.test]" if the package is built for the tests of one
	ForTest           string
	GoFiles, CgoFiles []string
	DepOnly           bool
	ImportMap         map[string]string
}

// listFor returns the packages of the module in a directory and their dependencies, each after those that it imports.
func listFor(t *testing.T, dir, goos, goarch string, flags ...string) (all []listed) {
	var stderr strings.Builder
	list := []string{"list", "-deps", "-json=ImportPath,Dir,ForTest,GoFiles,CgoFiles,DepOnly,ImportMap"}
	cmd := exec.CommandContext(t.Context(), "go", slices.Concat(list, flags, []string{"./..."})...)
	cmd.Dir = dir
	cmd.Stderr = &stderr
	cmd.Env = append(os.Environ(), "CGO_ENABLED=1", "GOOS="+goos, "GOARCH="+goarch)
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("go list: %v\n%s", err, &stderr)
	}
	for d := json.NewDecoder(bytes.NewReader(out)); d.More(); {
		var p listed
		if err := d.Decode(&p); err != nil {
			t.Fatal(err)
		}
		all = append(all, p)
	}
	return all
}

// typeChecker checks the types of the packages of a module. It reads only the declarations of their dependencies.
type typeChecker struct {
	info     *types.Info // receives the results; may be nil
	t        *testing.T
	sizes    types.Sizes
	fset     *token.FileSet
	files    map[string]*ast.File
	packages map[string]*types.Package // by listed.ImportPath
}

func newTypeChecker(t *testing.T, goarch string) *typeChecker {
	return &typeChecker{t: t, sizes: types.SizesFor("gc", goarch), fset: token.NewFileSet(),
		files: map[string]*ast.File{}, packages: map[string]*types.Package{"unsafe": types.Unsafe}}
}

func (c *typeChecker) checkAll(packages []listed) {
	for _, p := range packages {
		if c.packages[p.ImportPath] == nil && !strings.HasSuffix(p.ImportPath, ".test") {
			c.check(p)
		}
	}
}

func (c *typeChecker) check(p listed) {
	path, _, _ := strings.Cut(p.ImportPath, " ")
	isCopy := p.ForTest != "" && p.ForTest != strings.TrimSuffix(path, "_test") // it imports the package under test
	config := types.Config{
		Sizes:            c.sizes,
		IgnoreFuncBodies: isCopy || p.DepOnly,
		FakeImportC:      true,
		Importer:         importsOf{p, c.packages},
		Error: func(err error) {
			if under(path, module) { // dependencies with cgo have errors, because the types of C are unknown
				c.t.Error(err)
			}
		},
	}
	var files []*ast.File
	for _, name := range slices.Concat(p.GoFiles, p.CgoFiles) {
		files = append(files, c.parse(filepath.Join(p.Dir, name)))
	}
	c.packages[p.ImportPath], _ = config.Check(path, c.fset, files, c.info) // config.Error has reported the errors
}

func (c *typeChecker) parse(name string) *ast.File {
	if c.files[name] == nil {
		f, err := parser.ParseFile(c.fset, name, nil, parser.SkipObjectResolution)
		if err != nil {
			c.t.Fatal(err)
		}
		c.files[name] = f
	}
	return c.files[name]
}

// importsOf finds the imports of a package among those that are checked.
type importsOf struct {
	listed
	checked map[string]*types.Package
}

func (i importsOf) Import(path string) (*types.Package, error) {
	if other, ok := i.ImportMap[path]; ok {
		path = other
	}
	if p := i.checked[path]; p != nil {
		return p, nil
	}
	return nil, os.ErrNotExist
}
