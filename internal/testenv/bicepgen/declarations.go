package bicepgen

import "strings"

// typeNames holds, for each kind, types that take all its values. The first is the plainest.
var typeNames = map[kind][]string{
	text: {"string", "sys.string"}, number: {"int"}, boolean: {"bool"}, optional: {"string?"},
	texts: {"array", "string[]"}, numbers: {"array", "int[]"}, object: {"object"},
	item:  {"object", "{name: string, size: int}", "{\n@description('The name')\nname: string\nsize: int\n'x/y': bool?\n}"},
	items: {"array", "object[]", "{name: string, size: int}[]"},
}

// narrowTypes holds types that take only some values of a kind.
var narrowTypes = map[kind][]string{
	text: {"'b' | 'a' | 'C'", "'[only]'"}, number: {"1 | 2 | -3"}, boolean: {"true"}, optional: {"('x' | 'y')?"},
	texts: {"('a' | 'b')[]", "[string, 'b']"}, numbers: {"[int, int]"},
	object: {"{*: int}", "{a: {b: string[]?}, *: string}", "{\n@minValue(1)\nn: int\n@secure()\nkey: string\n}"},
	item:   {"{name: 'n' | 'm', size: int}"}, items: {"[{name: string, size: 1}]"},
}

var constraints = map[kind][]string{
	text:   {"@secure()\n", "@minLength(1)\n@maxLength(20)\n", "@allowed(['web', 'a'])\n"},
	number: {"@minValue(-1)\n", "@minValue(0)\n@sys.maxValue(9)\n", "@allowed([1, 2])\n"},
	texts:  {"@minLength(1)\n", "@allowed(['a', 'b'])\n"},
	object: {"@secure()\n", "@metadata({owner: '[me]', n: [1]})\n"},
}

func (g *generator) typeName(k kind) string {
	if len(g.aliases[k]) > 0 && !g.oneIn(4) {
		return pick(g, g.aliases[k]...)
	}
	if g.oneIn(2) {
		return typeNames[k][0]
	}
	return pick(g, typeNames[k]...)
}

func (g *generator) description() string {
	return g.sometimes(6, "@description('Some text')\n", "@sys.description('[note]')\n", "// A comment.\n", "/* A comment. */ ")
}

func (g *generator) metadata() string {
	return "metadata " + g.name("meta") + " = " + pick(g, literals[pick(g, kinds...)]...)
}

func (g *generator) param() string {
	name, k, head := g.name("param"), pick(g, kinds...), g.description()
	defer g.provide(k, inDefaults, name)
	g.visible = inDefaults
	switch {
	case g.oneIn(6):
		return head + "param " + name + " " + pick(g, narrowTypes[k]...)
	case k == optional || g.oneIn(2):
		return head + g.sometimes(2, constraints[k]...) + "param " + name + " " + typeNames[k][0]
	case k == text && g.oneIn(6):
		return head + "param " + name + " string = " + pick(g, "utcNow('u')", "newGuid()")
	}
	return head + "param " + name + " " + g.typeName(k) + " = " + g.expression(k, 2)
}

// alias declares a type and a parameter of that type.
func (g *generator) alias() string {
	name, param, k := g.name("type"), g.name("param"), pick(g, kinds...)
	head, definition, use := g.description()+g.sometimes(4, "@export()\n"), g.typeName(k), name
	switch g.random.IntN(7) {
	case 0:
		k, head = item, head+"@discriminator('name')\n"
		definition = "{name: 'one', size: int} | {name: 'two', size: int, more: " + definition + "}"
	case 1:
		k, head, definition = item, head+"@sealed()\n", "{name: string, size: int, next: "+name+"?}"
	case 2:
		definition, use = "{inner: "+definition+"}", name+".inner"
	case 3:
		definition, use = "("+definition+")[]", name+"[*]"
	case 4:
		definition = pick(g, narrowTypes[k]...)
	default:
		g.aliases[k] = append(g.aliases[k], name)
	}
	g.provide(k, inDefaults, param)
	return head + "type " + name + " = " + definition + "\nparam " + param + " " + use
}

func (g *generator) function() string {
	name, result, count := g.name("func"), pick(g, kinds...), len(g.values)
	var params, args []string
	for range g.random.IntN(3) {
		k := pick(g, kinds...)
		params, args = append(params, g.local(k)+" "+g.typeName(k)), append(args, "#"+string(k))
	}
	g.visible = inFunctions
	body := g.expression(result, 2)
	g.endScope(count)
	g.provide(result, inFunctions, name+"("+strings.Join(args, ", ")+")")
	return g.description() + g.sometimes(4, "@export()\n") +
		"func " + name + "(" + strings.Join(params, ", ") + ") " + g.typeName(result) + " => " + body
}

func (g *generator) imports() string {
	if g.imported {
		return g.param()
	}
	g.imported = true
	clause, prefix, function := "{item, greeting, double as twice}", "", "twice"
	if g.oneIn(2) {
		clause, prefix, function = "* as shared", "shared.", "shared.double"
	}
	g.aliases[item] = append(g.aliases[item], prefix+"item")
	g.provide(text, atStart, prefix+"greeting")
	g.provide(number, atStart, function+"(#i)")
	return "import " + clause + " from 'shared.bicep'"
}

func (g *generator) variable() string {
	name := g.name("var")
	g.visible = atStart
	x, k := g.valueOrLoop()
	if len(g.targets) > 0 && g.oneIn(2) {
		g.visible = atRuntime
		x = g.expression(k, 2)
	}
	g.provide(k, g.visible, name)
	return g.description() + "var " + name + " = " + x
}

func (g *generator) output() string {
	g.visible = atRuntime
	x, k := g.valueOrLoop()
	return g.description() + "output " + g.name("out") + " " + g.typeName(k) + " = " + x
}

// deployable completes the declaration of a resource or module, which may get a loop and a condition. It also returns
// the pattern that names one instance.
func (g *generator) deployable(head, name string, properties func(looped bool) string) (declaration, instance string) {
	looped := g.oneIn(3)
	body := func() string {
		g.visible = atStart
		// The name of a module may have only some characters, so strings in names are not constants.
		pattern := pick(g, "'@'", "'@-${#s}${deployment().name}'", "'@${#i}'", "concat('@', #s)")
		return g.sometimes(4, "if (#b) ") + g.expand("{\nname: "+strings.Replace(pattern, "@", name, 1)+"\n", 1) + properties(looped) + "}"
	}
	if looped {
		declaration, instance = g.sometimes(4, "@batchSize(2)\n")+head+" = "+g.loop(body), name+pick(g, "[0]", "[#i]")
		g.targets = append(g.targets, name)
	} else {
		declaration, instance = head+" = "+body(), name
	}
	g.targets = append(g.targets, instance)
	return g.description() + declaration, instance
}

func (g *generator) dependsOn() string {
	if len(g.targets) == 0 {
		return ""
	}
	return g.sometimes(4, "dependsOn: ["+pick(g, g.targets...)+"]\n")
}

func (g *generator) resource() string {
	name, existing := g.name("res"), g.sometimes(6, " existing")
	typeName, relation, child := "Demo.Store/shelves", "", ""
	switch {
	case len(g.resources) > 0 && g.oneIn(3):
		typeName, relation = "Demo.Store/shelves/boxes", "parent: "+pick(g, g.resources...)+"\n"
	case len(g.resources) > 0 && g.oneIn(4):
		typeName, relation = "Demo.Guard/locks", "scope: "+pick(g, g.resources...)+"\n"
	case existing != "" && g.oneIn(3):
		relation = "scope: " + pick(g, "resourceGroup(#s, #s)", "subscription(#s)", "tenant()") + "\n"
	}
	declaration, instance := g.deployable("resource "+name+" '"+typeName+"@2024-01-01'"+existing, name, func(looped bool) string {
		body := g.expand(relation, 0)
		if existing != "" {
			return body
		}
		body += g.sometimes(3, "location: #s\n", "tags: {team: #s}\n", "sku: {name: #s}\n") + g.dependsOn()
		g.visible = atRuntime
		x, _ := g.valueOrLoop()
		body += pick(g, "properties: {\nvalue: "+x+"\n}\n", "properties: {inner: [{value: "+x+"}]}\n", g.expand("properties: #o\n", 2))
		if !looped && g.oneIn(4) {
			child = g.name("child")
			body += g.expand("resource "+child+" 'labels' = {\nname: '"+child+"'\nproperties: {value: #v}\n}\n", 1)
		}
		return body
	})
	if relation == "" {
		g.resources = append(g.resources, instance)
	}
	if child != "" {
		g.provideResource(instance + "::" + child)
	}
	g.provideResource(instance)
	return declaration
}

func (g *generator) provideResource(r string) {
	g.provide(text, atStart, r+".id", r+pick(g, ".name", ".name", ".type", ".apiVersion"))
	g.provide(text, atRuntime, r+pick(g, ".properties.host", ".location", ".listKeys().keys[0]", ".listSas('2020-01-01', {days: 1}).token"))
	g.provide(pick(g, kinds...), atRuntime, r+pick(g, ".properties.state", ".properties.?state", ".properties['a.b']"))
	g.provide(object, atRuntime, r+".properties")
}

func (g *generator) module() string {
	name := g.name("mod")
	declaration, instance := g.deployable("module "+name+" 'part.bicep'", name, func(bool) string {
		body := g.dependsOn()
		if g.scope != "" {
			body += g.expand("scope: resourceGroup(#s, #s)\n", 0)
		} else {
			body += g.sometimes(3, "scope: resourceGroup()\n", "scope: resourceGroup(#s)\n", "scope: az.resourceGroup(#s, #s)\n")
		}
		g.visible = atRuntime
		body += g.expand("params: {\nlabel: #s\n", 2) + g.sometimes(2, "count: #i\n", "count: #b ? #i : null\n", "extra: #o\n")
		if g.oneIn(4) {
			body += "tags: " + g.loop(func() string { return g.expression(text, 1) }) + "\n"
		}
		return body + "}\n"
	})
	g.provide(text, atStart, instance+".name")
	g.provide(text, atRuntime, instance+".outputs.text")
	g.provide(number, atRuntime, instance+".outputs.total")
	g.provide(texts, atRuntime, instance+".outputs.list")
	return declaration
}
