// The rules that say where each operator applies. They look only at syntax and names, and are the same for all programs.
package main

import (
	"go/ast"
	"go/token"
	"regexp"
)

var (
	ignoredFile     = regexp.MustCompile(`_test\.go$|metrics|mock|stub`)
	ignoredSource   = regexp.MustCompile(`(?m)^//go:build|"testing"|os\.Stdin`) // optional code, test helpers and consoles
	ignoredFunction = regexp.MustCompile(`^String|String$|Metric|JSON`)

	reportingCall = regexp.MustCompile(`(?i)(^|\.)(log|logger|metrics\w*)\.`)
	verifyingCall = regexp.MustCompile(`(?i)(verif|valid|check)\w*$`)
	writingCall   = regexp.MustCompile(`(?i)(wal|state|store|file|group|^f)\.(save\w*|append|write|\w*sync)$`)
	timerCall     = regexp.MustCompile(`(?i)(schedule|start|reset)\w*(timer|timeout)s?$|(timer|ticker|timeout)\.reset$`)
	delayCall     = regexp.MustCompile(`^time\.(After|AfterFunc|NewTimer|NewTicker)$`)

	errorName    = regexp.MustCompile(`^err\w*$|Err$`)
	refusalValue = regexp.MustCompile(`^(false$|&?(\w+\.)?[eE]rr|fmt\.Errorf)`)
	limitValue   = regexp.MustCompile(`(?i)^len\(|max|limit|size|^0$`)

	comparisons = map[token.Token]string{
		token.LSS: "mutantLess", token.LEQ: "mutantAtMost", token.GTR: "mutantGreater", token.GEQ: "mutantAtLeast",
	}
)

func (r *rewriter) isCallOf(pattern *regexp.Regexp, node ast.Node) bool {
	if statement, ok := node.(*ast.ExprStmt); ok {
		node = statement.X
	}
	call, ok := node.(*ast.CallExpr)
	if !ok {
		return false
	}
	_, isLiteral := call.Fun.(*ast.FuncLit)
	return !isLiteral && pattern.MatchString(r.text(call.Fun))
}

func (r *rewriter) countReports(block *ast.BlockStmt) (count int) {
	for _, statement := range block.List {
		if r.isCallOf(reportingCall, statement) {
			count++
		}
	}
	return count
}

// isRefusal says whether the block ends by returning an error, false or nothing, by going on to the next item of a loop, or by
// returning anything after a line of log.
func (r *rewriter) isRefusal(block *ast.BlockStmt) bool {
	if len(block.List) == 0 {
		return false
	}
	switch last := block.List[len(block.List)-1].(type) {
	case *ast.BranchStmt:
		return last.Tok == token.CONTINUE
	case *ast.ReturnStmt:
		for _, result := range last.Results {
			if refusalValue.MatchString(r.text(result)) {
				return true
			}
		}
		return len(last.Results) == 0 || r.countReports(block) > 0
	}
	return false
}

// isPropagation says whether the statement only passes on the error of a call that verifies nothing.
func (r *rewriter) isPropagation(statement *ast.IfStmt, previous ast.Stmt) bool {
	condition, ok := statement.Cond.(*ast.BinaryExpr)
	if !ok || !errorName.MatchString(r.text(condition.X)) {
		return false
	}
	if statement.Init != nil {
		previous = statement.Init
	}
	assignment, ok := previous.(*ast.AssignStmt)
	return !ok || !r.isCallOf(verifyingCall, assignment.Rhs[0])
}

func (r *rewriter) hasLimit(condition ast.Expr) (found bool) {
	ast.Inspect(condition, func(node ast.Node) bool {
		if e, ok := node.(*ast.BinaryExpr); ok && comparisons[e.Op] != "" {
			found = found || limitValue.MatchString(r.text(e.X)) || limitValue.MatchString(r.text(e.Y))
		}
		return true
	})
	return found
}

func (r *rewriter) addCheck(statement *ast.IfStmt, previous ast.Stmt) {
	if statement.Else != nil || !r.isRefusal(statement.Body) || r.isPropagation(statement, previous) {
		return
	}
	operator := "check"
	if r.hasLimit(statement.Cond) {
		operator = "bound"
	}
	r.addSite(operator, statement.Cond, "mutantCheck(%q, ", ")")
}

// addStatements handles the sites that are whole statements of a block or a case.
func (r *rewriter) addStatements(list []ast.Stmt) {
	const omit = "if !mutantApplies(%q, true) { "
	var previous ast.Stmt
	for _, statement := range list {
		if check, ok := statement.(*ast.IfStmt); ok {
			r.addCheck(check, previous)
		} else if r.isCallOf(writingCall, statement) {
			r.addSite("write", statement, omit, " }")
		} else if r.isCallOf(timerCall, statement) {
			r.addSite("timer", statement, omit, " }")
		}
		previous = statement
	}
}

// addWrite handles a call whose only result is an error.
func (r *rewriter) addWrite(value ast.Expr) {
	if r.isCallOf(writingCall, value) {
		r.addSite("write", value, "mutantWrite(%q, func() error { return ", " })")
	}
}

func (r *rewriter) addComparison(e *ast.BinaryExpr) {
	r.addSite("compare", e, comparisons[e.Op]+"(%q, ", ")")
	r.replace(e.OpPos, e.OpPos+token.Pos(len(e.Op.String())), ",")
}

func (r *rewriter) findSites(body *ast.BlockStmt) {
	ignored := map[ast.Node]bool{}
	ast.Inspect(body, func(node ast.Node) bool {
		if node == nil || ignored[node] || r.isCallOf(reportingCall, node) {
			return false
		}
		switch n := node.(type) {
		case *ast.BlockStmt:
			r.addStatements(n.List)
		case *ast.CaseClause:
			r.addStatements(n.Body)
		case *ast.CommClause:
			r.addStatements(n.Body)
		case *ast.IfStmt:
			ignored[n.Cond] = n.Else == nil && r.countReports(n.Body) == len(n.Body.List)
		case *ast.ForStmt:
			ignored[n.Cond] = n.Post != nil // a loop that counts
		case *ast.AssignStmt:
			if len(n.Lhs) == 1 && errorName.MatchString(r.text(n.Lhs[0])) {
				r.addWrite(n.Rhs[0])
			}
		case *ast.ReturnStmt:
			if len(n.Results) == 1 {
				r.addWrite(n.Results[0])
			}
		case *ast.BinaryExpr:
			if comparisons[n.Op] != "" {
				r.addComparison(n)
			}
		case *ast.CallExpr:
			if r.isCallOf(delayCall, n) {
				r.addSite("timer", n.Args[0], "mutantDelay(%q, ", ")")
			}
		}
		return true
	})
}
