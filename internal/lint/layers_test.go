package lint

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// folders are the folders of the root with Go code, from the top down. A package imports only packages of its own
// folder and of later ones.
var folders = []string{
	"bench", "cmd", "client",
	"node",
	"coordinator", "scheduler", "executor",
	"plan", "shuffle",
	"dataset", "formats", "columns",
	"proto", "storage", "model", "internal",
}

// otherFolders are those without Go code of this module.
var otherFolders = []string{"python", "deploy", "docs", "test"}

// grpcUsers are the packages that may import gRPC.
var grpcUsers = []string{"cmd", "client", "node", "coordinator", "executor", "shuffle/fetch", "proto"}

// deciders are the packages whose results depend on their arguments only.
var deciders = []string{"coordinator/core", "coordinator/sim", "scheduler", "model/layout", "dataset/publish/commit"}

// impure are imports that deciders must not have.
var impure = []string{
	"os", "io/fs", "net", "sync", "context", "math/rand", "crypto/rand", "log", "syscall", "runtime", "unsafe",
	"github.com/google/uuid",
}

// clock are the functions of package time that read a clock. Its types and arithmetic are allowed.
var clock = []string{"Now", "Since", "Until", "Sleep", "After", "AfterFunc", "Tick", "NewTimer", "NewTicker"}

// folderOf returns the index of a package's folder in folders; -1 for none.
func folderOf(dir string) int {
	top, _, _ := strings.Cut(dir, "/")
	return slices.Index(folders, top)
}

// checkImports finds imports that go up, and packages outside the layers.
func checkImports(s source) []string {
	if s.isTest() || s.dir == "." {
		return nil
	}
	own := folderOf(s.dir)
	if own < 0 {
		return []string{"the package is in no layer: move it into one of the folders " + strings.Join(folders, ", ")}
	}
	var found []string
	for _, p := range imports(s.file) {
		if under(p, "google.golang.org/grpc") && !anyUnder(s.dir, grpcUsers) {
			found = append(found, fmt.Sprintf("imports %s: only %s use gRPC", p, strings.Join(grpcUsers, ", ")))
		}
		dir, ours := strings.CutPrefix(p, module+"/")
		if !ours {
			continue
		}
		if other := folderOf(dir); other >= 0 && other < own {
			found = append(found, fmt.Sprintf("imports %s: %s is above %s", dir, folders[other], folders[own]))
		}
		if under(s.dir, "coordinator") && under(dir, "executor") {
			found = append(found, fmt.Sprintf("imports %s: the two processes know each other only by messages", dir))
		}
	}
	return found
}

// checkPurity finds what a decider must not use: a clock, I/O, goroutines, locks, random sources.
func checkPurity(s source) []string {
	if s.isTest() || !slices.Contains(deciders, s.dir) {
		return nil
	}
	var found []string
	for _, p := range imports(s.file) {
		dir, ours := strings.CutPrefix(p, module+"/")
		isForDeciders := slices.Contains(deciders, dir) || anyUnder(dir, []string{"model", "internal"})
		if anyUnder(p, impure) || (ours && !isForDeciders) {
			found = append(found, fmt.Sprintf("imports %s: a decider is told what it needs", p))
		}
	}
	ast.Inspect(s.file, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.GoStmt:
			found = append(found, "starts a goroutine")
		case *ast.ChanType, *ast.SelectStmt, *ast.SendStmt:
			found = append(found, "uses a channel")
		case *ast.SelectorExpr:
			if x, ok := n.X.(*ast.Ident); ok && x.Name == "time" && slices.Contains(clock, n.Sel.Name) {
				found = append(found, fmt.Sprintf("calls time.%s: the time is an argument", n.Sel.Name))
			}
		}
		return true
	})
	return found
}

// TestTheReadmeExplainsTheFolders checks the number of folders in the root, and that the README names each.
func TestTheReadmeExplainsTheFolders(t *testing.T) {
	const maxFolders = 20
	all := slices.Concat(folders, otherFolders)
	if len(all) > maxFolders {
		t.Errorf("the root has %d folders, want at most %d", len(all), maxFolders)
	}
	readme, err := os.ReadFile("../../README.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, folder := range all {
		if !strings.Contains(string(readme), "[`"+folder+"`]("+folder+")") {
			t.Errorf("README.md has no link to the folder %s, want one in its table of folders", folder)
		}
	}
}

// namedFile finds the names of source files in a comment.
var namedFile = regexp.MustCompile(`[\w/]+\.(go|proto|py)\b`)

// TestEachFolderOpensWithItsIdea checks that `go doc ./FOLDER` says where to begin, and names only files that exist.
func TestEachFolderOpensWithItsIdea(t *testing.T) {
	for _, folder := range append(slices.Clone(folders), "test") {
		dir := filepath.Join("..", "..", folder)
		comment := packageCommentIn(t, dir)
		if !strings.Contains(strings.Join(strings.Fields(comment), " "), "Begin with ") {
			t.Errorf("%s needs a package comment with its problem, its idea, and a sentence \"Begin with FILE\"", folder)
		}
		for _, name := range namedFile.FindAllString(comment, -1) {
			if _, err := os.Stat(filepath.Join(dir, name)); err != nil {
				t.Errorf("the package comment of %s names a file that is missing: %v", folder, err)
			}
		}
	}
}

// packageCommentIn returns the comment that `go doc` prints for a directory. That leaves out the files of tests.
func packageCommentIn(t *testing.T, dir string) (comment string) {
	t.Helper()
	names, err := filepath.Glob(filepath.Join(dir, "*.go"))
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range names {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.PackageClauseOnly|parser.ParseComments)
		if err != nil {
			t.Fatal(err)
		}
		comment += file.Doc.Text()
	}
	return comment
}
