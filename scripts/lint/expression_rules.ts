/**
 * Lint rules that keep an expression readable at first sight. `plugin.ts` names them.
 * @module
 */

type Context = Deno.lint.RuleContext;
type Visitor = Deno.lint.LintVisitor;
type Node = Deno.lint.Node;

/** Requires parentheses around an `&&` that is an operand of `||`. `deno lint --fix` adds them. */
export function noMixedLogic(context: Context): Visitor {
  const isConjunction = (node: Node) => node.type === "LogicalExpression" && node.operator === "&&";
  return {
    LogicalExpression(node) {
      if (node.operator !== "||") return;
      // The range of an operand excludes its parentheses, and that of the whole expression includes them.
      const outerOperands = [
        ...node.left.range[0] === node.range[0] ? [node.left] : [],
        ...node.right.range[1] === node.range[1] ? [node.right] : [],
      ];
      for (const operand of outerOperands.filter(isConjunction)) {
        context.report({
          node: operand,
          message: "&& beside || without parentheses",
          hint: "give this part of the condition a name, or put it in parentheses",
          fix: (fixer) => fixer.replaceText(operand, `(${context.sourceCode.getText(operand)})`),
        });
      }
    },
  };
}

/** Whether nothing reads the value of an expression: it is a statement, or a step of a `for` loop. */
function isStatement(node: Deno.lint.AssignmentExpression | Deno.lint.SequenceExpression): boolean {
  const parent = node.parent as Node;
  if (parent.type === "ExpressionStatement") return true;
  if (parent.type === "SequenceExpression") return isStatement(parent);
  if (parent.type === "ForStatement") return parent.test?.range[0] !== node.range[0];
  return false;
}

/**
 * Forbids an assignment or a comma operator as a value, which hides an effect inside an expression. The body of
 * an arrow function is a value too.
 */
export function noEffectAsValue(context: Context): Visitor {
  return {
    AssignmentExpression(node) {
      if (isStatement(node)) return;
      context.report({ node, message: "an assignment as a value", hint: "make it a statement" });
    },
    SequenceExpression(node) {
      if (node.parent.type === "ForStatement" && isStatement(node)) return;
      context.report({
        node,
        message: "a comma operator",
        hint: "write one statement for each step",
      });
    },
  };
}
