// Mutate rewrites Go packages in place, so that one program contains all their mutants behind a switch. It prints the name of
// each mutant: FILE:FUNCTION:OPERATOR:ORDINAL. Line numbers stay as they were. See ../mutants.md.
//
//	mutate MODULE_DIRECTORY PACKAGE_DIRECTORY…
package main

import (
	"bytes"
	_ "embed"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"sort"
	"strings"
)

//go:embed switch.go.txt
var switchSource string

// An edit replaces the bytes from start up to end. They are equal for an insertion.
type edit struct {
	start, end int
	text       string
}

type rewriter struct {
	source   []byte
	file     *token.File
	prefix   string         // FILE:FUNCTION
	ordinals map[string]int // the number of sites so far, by FILE:FUNCTION:OPERATOR
	edits    []edit
}

func (r *rewriter) text(node ast.Node) string {
	return string(r.source[r.file.Offset(node.Pos()):r.file.Offset(node.End())])
}

func (r *rewriter) replace(start, end token.Pos, text string) {
	r.edits = append(r.edits, edit{r.file.Offset(start), r.file.Offset(end), text})
}

// addSite prints the name of a new mutant and surrounds the node with text. In `before`, %q stands for the name.
func (r *rewriter) addSite(operator string, node ast.Node, before, after string) {
	key := r.prefix + ":" + operator
	r.ordinals[key]++
	name := fmt.Sprintf("%s:%d", key, r.ordinals[key])
	fmt.Println(name)
	r.replace(node.Pos(), node.Pos(), fmt.Sprintf(before, "<"+name+">"))
	r.replace(node.End(), node.End(), after)
}

// applyEdits relies on outer sites being added before inner ones that start at the same byte.
func (r *rewriter) applyEdits() []byte {
	sort.SliceStable(r.edits, func(i, j int) bool { return r.edits[i].start < r.edits[j].start })
	var out bytes.Buffer
	done := 0
	for _, e := range r.edits {
		out.Write(r.source[done:e.start])
		out.WriteString(e.text)
		done = e.end
	}
	out.Write(r.source[done:])
	return out.Bytes()
}

// rewriteFile returns the name of the file's package, or "" if the file is left out.
func rewriteFile(module, path string) (string, error) {
	source, err := os.ReadFile(filepath.Join(module, path))
	if err != nil || ignoredFile.MatchString(filepath.Base(path)) || ignoredSource.Match(source) {
		return "", err
	}
	files := token.NewFileSet()
	tree, err := parser.ParseFile(files, path, source, parser.SkipObjectResolution)
	if err != nil {
		return "", err
	}
	r := rewriter{source: source, file: files.File(tree.Pos()), ordinals: map[string]int{}}
	for _, declaration := range tree.Decls {
		function, ok := declaration.(*ast.FuncDecl)
		if !ok || function.Body == nil || ignoredFunction.MatchString(function.Name.Name) {
			continue
		}
		r.prefix = path + ":" + function.Name.Name
		if function.Recv != nil {
			r.prefix = path + ":" + strings.TrimPrefix(r.text(function.Recv.List[0].Type), "*") + "." + function.Name.Name
		}
		r.findSites(function.Body)
	}
	return tree.Name.Name, os.WriteFile(filepath.Join(module, path), r.applyEdits(), 0o644)
}

func rewritePackage(module, directory string) error {
	entries, err := os.ReadDir(filepath.Join(module, directory))
	if err != nil {
		return err
	}
	packageName := ""
	for _, entry := range entries {
		if !strings.HasSuffix(entry.Name(), ".go") {
			continue
		}
		name, err := rewriteFile(module, filepath.Join(directory, entry.Name()))
		if err != nil {
			return err
		}
		if name != "" {
			packageName = name
		}
	}
	if packageName == "" {
		return fmt.Errorf("expected Go files to rewrite in %s, found none", filepath.Join(module, directory))
	}
	source := strings.Replace(switchSource, "PACKAGE", packageName, 1)
	return os.WriteFile(filepath.Join(module, directory, "mutant_switch.go"), []byte(source), 0o644)
}

func main() {
	if len(os.Args) < 3 {
		fmt.Fprintln(os.Stderr, "usage: mutate MODULE_DIRECTORY PACKAGE_DIRECTORY…")
		os.Exit(64)
	}
	for _, directory := range os.Args[2:] {
		if err := rewritePackage(os.Args[1], directory); err != nil {
			fmt.Fprintln(os.Stderr, "mutate:", err)
			os.Exit(1)
		}
	}
}
