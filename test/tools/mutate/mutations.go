package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"regexp"
	"strings"
)

// mutation is a change that the generated function mutated(id) activates.
type mutation struct {
	id                 int
	place, description string
}

var (
	// unmutatedCall matches logging, locking, and panic, whose removal would not compile.
	unmutatedCall = regexp.MustCompile(`^panic$|(?i:log\w*)\.(Debug|Info|Warn|Error)$|\.R?(Lock|Unlock)$`)
	privateMode   = regexp.MustCompile(`^0o[67][045]0$`)
)

// mutator inserts mutations into one file. It only adds text, so they can be nested.
type mutator struct {
	set            *token.FileSet
	source         string
	before, behind map[int]string // by offset
	all            []mutation
}

// mutate returns a file with its mutations, and appends them to all.
func mutate(name, source string, all []mutation) (string, []mutation, error) {
	m := mutator{set: token.NewFileSet(), source: source, before: map[int]string{}, behind: map[int]string{}, all: all}
	file, err := parser.ParseFile(m.set, name, source, parser.ParseComments)
	if err != nil || ast.IsGenerated(file) {
		return source, all, err
	}
	ast.Inspect(file, m.visit)
	var out strings.Builder
	for i := range len(source) {
		out.WriteString(m.behind[i] + m.before[i] + source[i:i+1])
	}
	return out.String(), m.all, nil
}

func (m *mutator) offset(p token.Pos) int { return m.set.Position(p).Offset }

func (m *mutator) text(n ast.Node) string { return m.source[m.offset(n.Pos()):m.offset(n.End())] }

// wrap surrounds a node with text, in which ACTIVE stands for the condition of a new mutation.
func (m *mutator) wrap(n ast.Node, change, before, behind string) {
	id, at := len(m.all), m.set.Position(n.Pos())
	m.all = append(m.all, mutation{id: id, place: fmt.Sprintf("%s:%d", at.Filename, at.Line),
		description: fmt.Sprintf("%s `%.100s`", change, strings.Join(strings.Fields(m.text(n)), " "))})
	active := fmt.Sprintf("mutated(%d)", id)
	m.before[at.Offset] += strings.Replace(before, "ACTIVE", active, 1)
	m.behind[m.offset(n.End())] = strings.Replace(behind, "ACTIVE", active, 1) + m.behind[m.offset(n.End())]
}

func (m *mutator) visit(node ast.Node) bool {
	switch n := node.(type) {
	case *ast.GenDecl:
		return n.Tok == token.VAR
	case *ast.IfStmt:
		if passesErrorOn := n.Init == nil && m.text(n.Cond) == "err != nil"; !passesErrorOn {
			m.wrap(n.Cond, "never", "((", ") && !ACTIVE)")
		}
	case *ast.SwitchStmt:
		m.cases(n)
	case *ast.ReturnStmt:
		m.results(n.Results)
	case *ast.BinaryExpr:
		m.operator(n)
	case *ast.BlockStmt:
		m.statements(n.List)
	case *ast.CaseClause:
		m.statements(n.Body)
	case *ast.CallExpr:
		takesNumber := strings.HasPrefix(m.text(n.Fun), "unix.") // and no os.FileMode
		for _, argument := range n.Args {
			if !takesNumber && privateMode.MatchString(m.text(argument)) {
				m.wrap(argument, "world-readable", "mutatedMode(ACTIVE, ", ")")
			}
		}
	}
	return true
}

// cases disables each condition of a switch without a tag.
func (m *mutator) cases(n *ast.SwitchStmt) {
	if n.Tag != nil {
		return
	}
	for _, clause := range n.Body.List {
		for _, condition := range clause.(*ast.CaseClause).List {
			m.wrap(condition, "never", "((", ") && !ACTIVE)")
		}
	}
}

// results makes each returned test for equality succeed.
func (m *mutator) results(list []ast.Expr) {
	for _, result := range list {
		e, isBinary := result.(*ast.BinaryExpr)
		if !isBinary {
			continue
		}
		if testsEquality := e.Op == token.EQL || e.Op == token.NEQ; testsEquality {
			m.wrap(result, "always", "((", ") || ACTIVE)")
		}
	}
}

func (m *mutator) operator(n *ast.BinaryExpr) {
	switch n.Op {
	case token.LSS, token.LEQ, token.GTR, token.GEQ:
		m.wrap(n, "other boundary", "((", fmt.Sprintf(") != (ACTIVE && %s == %s))", m.text(n.X), m.text(n.Y)))
	case token.LAND, token.LOR:
		for _, operand := range []ast.Expr{n.X, n.Y} {
			switch inner, isBinary := operand.(*ast.BinaryExpr); {
			case isBinary && inner.Op == n.Op: // its own operands are mutated
			case n.Op == token.LAND:
				m.wrap(operand, "always", "((", ") || ACTIVE)")
			default:
				m.wrap(operand, "never", "((", ") && !ACTIVE)")
			}
		}
	}
}

func (m *mutator) statements(list []ast.Stmt) {
	for _, statement := range list {
		removable := false
		switch s := statement.(type) {
		case *ast.AssignStmt:
			removable = s.Tok != token.DEFINE
		case *ast.IncDecStmt:
			removable = true
		case *ast.ExprStmt:
			call, isCall := s.X.(*ast.CallExpr)
			removable = isCall && !unmutatedCall.MatchString(m.text(call.Fun))
		}
		if removable {
			m.wrap(statement, "without", "if !ACTIVE { ", " }")
		}
	}
}
