import { parseAst } from 'vite';

/** A node of the syntax tree. */
// eslint-disable-next-line @typescript-eslint/no-explicit-any -- The code reads many kinds of nodes, after checking `type`.
type Syntax = any;

/** A top-level declaration or statement, which is written to the output if it is reachable. */
interface Unit {
  syntax: Syntax;
  prefix?: string;
  reached?: boolean;
}

/** A Java class, which GWT compiles to a call of defineClass followed by assignments to the prototype `_`. */
interface JavaClass {
  definition: Unit;
  parent: unknown;
  name?: string;
  constructors: string[];
  members: Unit[];
}

export interface PruneOptions {
  /** Matches the qualified names of the classes that are never instantiated. Their constructors throw instead. */
  classes: RegExp[];
  /** Each string identifies the setter that it is passed to. All calls of those setters get an empty string. */
  texts: string[];
}

/**
 * Removes the code that a program compiled by GWT cannot reach without the given classes. A method is reachable if its
 * class is instantiated and reachable code mentions its name. Bundlers cannot do this, because they must assume that
 * defining a class has side effects.
 */
export function prune(source: string, options: PruneOptions): string {
  const program = new Program(parseAst(source).body);
  const edits = blankTexts(program.units, options.texts);
  for (const pattern of options.classes) {
    const matches = [...program.classes.values()].filter(({ name = '' }) => pattern.test(name));
    if (!matches.length) throw new Error(`No class matches ${pattern}.`);
    for (const { name, constructors } of matches) {
      for (const constructor of constructors) {
        edits.set(program.declarations.get(constructor)!.syntax.body, `{throw Error('The build removed ${name}.')}`);
        program.constructed.delete(constructor);
      }
    }
  }
  program.markReachable(edits);
  const print = ({ syntax, prefix = '' }: Unit) => {
    let [text, at] = [prefix, syntax.start];
    walk(syntax, (node) => {
      if (!edits.has(node)) return true;
      [text, at] = [text + source.slice(at, node.start) + edits.get(node), node.end];
      return false;
    });
    return text + source.slice(at, syntax.end) + (prefix ? ';' : '');
  };
  return program.units
    .filter((unit) => unit.reached)
    .map(print)
    .join('\n');
}

class Program {
  readonly units: Unit[] = [];
  readonly declarations = new Map<string, Unit>();
  /** The classes by their numbers, and by the names of their constructors. */
  readonly classes = new Map<unknown, JavaClass>();
  readonly constructed = new Map<string, JavaClass>();
  private readonly roots: Unit[] = [];

  constructor(statements: Syntax[]) {
    let current: JavaClass | undefined;
    let defineClass: string | undefined;
    for (const syntax of statements) {
      if (syntax.type === 'VariableDeclaration') {
        for (const declarator of syntax.declarations) this.addVariable(declarator);
        continue;
      }
      const unit: Unit = { syntax };
      this.units.push(unit);
      const { callee, arguments: args, left } = syntax.expression ?? {};
      // The first class is java.lang.Object, with the number 1 and no parent.
      if (args?.[0]?.value === 1 && args[1]?.raw === 'null') defineClass ??= callee.name;
      if (syntax.type === 'FunctionDeclaration') {
        this.declarations.set(syntax.id.name, unit);
      } else if (defineClass && callee?.name === defineClass) {
        const constructors = args.slice(3).map((arg: Syntax) => arg.name);
        current = { definition: unit, parent: this.constant(args[1]), constructors, members: [] };
        this.classes.set(this.constant(args[0]), current);
        for (const name of constructors) this.constructed.set(name, current);
      } else if (current && left?.object?.name === '_') {
        current.members.push(unit);
      } else {
        this.roots.push(unit);
      }
    }
  }

  private addVariable(syntax: Syntax) {
    const unit = { syntax, prefix: 'var ' };
    this.units.push(unit);
    this.declarations.set(syntax.id.name, unit);
    // A call with a package, a name and the number of a class creates that class's java.lang.Class.
    const [folder, name, number] = syntax.init?.arguments ?? [];
    const owner = number && this.classes.get(this.constant(number));
    if (!owner) return;
    owner.name = `${this.constant(folder)}.${this.constant(name)}`;
    owner.members.push(unit);
  }

  /** Returns the value of a literal, or of the variable into which GWT has moved a literal that occurs often. */
  private constant(syntax: Syntax): unknown {
    return syntax.type === 'Literal' ? syntax.value : this.declarations.get(syntax.name)?.syntax.init.value;
  }

  markReachable(edits: Map<Syntax, string>) {
    const queue = new Set(this.roots);
    const properties = new Set<string>();
    const waiting = new Map<string, Unit[]>();
    const instantiate = (type: JavaClass | undefined) => {
      if (!type || type.definition.reached) return;
      type.definition.reached = true;
      visit(type.definition.syntax.expression.callee);
      type.definition.syntax.expression.arguments.slice(0, 3).forEach(visit);
      for (const member of type.members) {
        // Longer names than GWT's own, such as toString, may be called by the JavaScript engine.
        const name = member.syntax.expression?.left.property.name ?? '';
        if (name.length !== 2 || properties.has(name)) queue.add(member);
        else if (!waiting.get(name)?.push(member)) waiting.set(name, [member]);
      }
      instantiate(this.classes.get(type.parent));
    };
    const visit = (syntax: Syntax) =>
      walk(syntax, (node, field, parent) => {
        if (node.type === 'Identifier' && field === 'property' && !parent.computed) {
          if (!properties.has(node.name)) waiting.get(node.name)?.forEach((member) => queue.add(member));
          properties.add(node.name);
        } else if (node.type === 'Identifier' && this.declarations.has(node.name)) {
          queue.add(this.declarations.get(node.name)!);
          instantiate(this.constructed.get(node.name));
        }
        return !edits.has(node);
      });
    instantiate(this.classes.get(1));
    for (const unit of queue) {
      unit.reached = true;
      visit(unit.syntax);
    }
    // The definition of a class lists its constructors, of which some may be gone.
    for (const { definition } of this.classes.values()) {
      for (const arg of definition.syntax.expression.arguments.slice(3)) {
        if (!this.declarations.get(arg.name)?.reached) edits.set(arg, '{}');
      }
    }
  }
}

function blankTexts(units: Unit[], texts: string[]): Map<Syntax, string> {
  const calls: Syntax[] = [];
  for (const { syntax } of units) {
    walk(syntax, (node) => {
      if (node.type === 'CallExpression' && typeof node.arguments[1]?.value === 'string') calls.push(node);
      return true;
    });
  }
  const setters = texts.map((text) => {
    const setter = calls.find((call) => call.arguments[1].value.startsWith(text))?.callee.name;
    if (!setter) throw new Error(`No function is called with the text "${text}".`);
    return setter;
  });
  return new Map(calls.filter((call) => setters.includes(call.callee.name)).map((call) => [call.arguments[1], `''`]));
}

/** Visits a tree in the order of its source. It skips the children of a node for which `enter` returns false. */
function walk(node: Syntax, enter: (node: Syntax, field: string, parent: Syntax) => boolean, at = '', parent?: Syntax) {
  if (!enter(node, at, parent)) return;
  for (const field in node) {
    const value = node[field];
    if (Array.isArray(value)) for (const child of value) void (child && walk(child, enter, field, node));
    else if (value?.type) walk(value, enter, field, node);
  }
}
