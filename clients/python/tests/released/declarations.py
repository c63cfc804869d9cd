"""Prints the public names and signatures of a package, in the form of Interface.swift in ReleasedTests.

It reads the sources and imports nothing, so it needs none of the frameworks. A name is public if an `__all__` has it.
Each line is one promise, so that a further option or a wider type only adds lines.
"""

import ast
import sys
from collections import defaultdict
from pathlib import Path

FUNCTIONS = (ast.FunctionDef, ast.AsyncFunctionDef)


class Sources:
    """The modules of a package, and the definitions that their names lead to."""

    def __init__(self, root):
        self.names = {}
        for path in sorted(root.rglob("*.py")):
            parts = path.relative_to(root.parent).with_suffix("").parts
            module, tree = ".".join(parts).removesuffix(".__init__"), ast.parse(path.read_text(encoding="utf-8"))
            self.names[module] = names = defaultdict(list)
            for node in ast.walk(tree):
                node.module_name = module
                if isinstance(node, ast.ImportFrom):
                    origin = ".".join(filter(None, [*(parts[: -node.level] if node.level else ()), node.module]))
                    names.update({alias.asname or alias.name: [(origin, alias.name)] for alias in node.names})
                elif isinstance(node, ast.Import):
                    names.update({alias.asname or alias.name: [(alias.name, None)] for alias in node.names})
            for name, node in definitions(tree.body):
                names[name].append(node)

    def find(self, module, name):
        """Several nodes are the overloads of a function. There are none for a name from outside of the package."""
        found = self.names.get(module, {}).get(name, [])
        return self.find(*found[0]) if found and isinstance(found[0], tuple) else found

    def resolve(self, node):
        if isinstance(node, ast.Name):
            return self.find(node.module_name, node.id)
        if isinstance(node, ast.Attribute) and isinstance(node.value, ast.Name):
            owner = self.names[node.module_name].get(node.value.id, [None])[0]
            if isinstance(owner, tuple) and owner[1] is None:
                return self.find(owner[0], node.attr)
            return [member for kind in self.classes(node.value) for member in self.members(kind)[node.attr]]
        return []

    def classes(self, node):
        return [found for found in self.resolve(unsubscripted(node)) if isinstance(found, ast.ClassDef)]

    def bases(self, kind):
        """The expressions that name all of its ancestors."""
        for base in kind.bases:
            yield unsubscripted(base)
            for parent in self.classes(base):
                yield from self.bases(parent)

    def type_arguments(self, kind):
        """Pairs of a generic base's only type variable, and the class that this subclass has put in its place."""
        for base in kind.bases:
            if isinstance(base, ast.Subscript) and self.classes(base.slice):
                generics = [one for parent in self.classes(base) for one in parent.bases if unsubscripted(one) != one]
                yield from ((name_of(generic.slice), name_of(base.slice)) for generic in generics)

    def members(self, kind):
        members = defaultdict(list)
        for parent in (parent for base in reversed(kind.bases) for parent in self.classes(base)):
            members.update(self.members(parent))
        own = defaultdict(list)
        for name, node in definitions(kind.body):
            own[name].append(node)
        for node in ast.walk(kind):
            if isinstance(node, ast.Attribute) and isinstance(node.ctx, ast.Store) and name_of(node.value) == "self":
                members.setdefault(node.attr, [node])
        members.update(own)
        return members


class Interface:
    def __init__(self, sources):
        self.sources, self.places = sources, defaultdict(set)
        exports = {
            (module, name): sources.find(module, name)
            for module, names in sources.names.items()
            for listing in names.get("__all__", ())
            for name in ast.literal_eval(listing.value)
        }
        self.exported = {node for nodes in exports.values() for node in nodes}
        for (module, name), nodes in exports.items():
            if nodes:
                self.places[module].add(name)
                self.add(f"{module}.{name}", nodes)

    def add(self, name, nodes, is_method=False):
        node = nodes[0]
        if isinstance(node, ast.ClassDef):
            self.add_class(name, node)
        elif isinstance(node, FUNCTIONS):
            self.add_function(name, nodes, is_method)
        elif isinstance(node, ast.Assign) and not is_method:
            self.places[f"type {name}"] |= {f"accepts {member}" for member in self.alternatives(node.value)}
        elif isinstance(node, ast.Assign) and isinstance(node.value, ast.Call) and node.value.args:
            # Such as `start = blocking(AsyncClient.start)`.
            wrapper, wrapped = name_of(node.value.func), self.sources.resolve(node.value.args[0])
            if wrapper in ("blocking", "staticmethod") and wrapped:
                self.add_function(name, wrapped, is_method=wrapper == "blocking", blocks=True)

    def add_class(self, name, kind):
        if f"class {name}" in self.places:
            return
        lines, members = self.places[f"class {name}"], self.sources.members(kind)
        bases = {name_of(base) for base in self.sources.bases(kind)}
        lines |= {f": {base}" for base in bases if not base.startswith("_")}
        fields = {member: nodes[0] for member, nodes in members.items() if isinstance(nodes[0], ast.AnnAssign)}
        is_total = not any(keyword.arg == "total" and not keyword.value.value for keyword in kind.keywords)
        is_demanded = "Protocol" in bases or "TypedDict" in bases and is_total
        for member, nodes in members.items():
            if not is_public(member) or member == "__init__" and self.is_internal(nodes):
                continue
            lines.add(f"needs {member}" if is_demanded else member)
            if "TypedDict" in bases:
                lines |= {f"{member} accepts {each}" for each in self.alternatives(nodes[0].annotation)}
            elif member in fields:
                lines.add(f"type of {member} = {self.spelled(nodes[0].annotation)}")
            elif {"property", "cached_property"} & decorators(nodes[0]):
                lines.add(f"type of {member} = {self.spelled(nodes[0].returns)}")
            else:
                self.add(f"{name}.{member}", nodes, is_method=True)
        for variable, given in self.sources.type_arguments(kind):
            for member in members:
                if f"returns = {variable}" in (promises := self.places.get(f"def {name}.{member}", set())):
                    promises ^= {f"returns = {variable}", f"returns = {given}"}
        if "dataclass" in decorators(kind):
            parameters = [(field, node.annotation, node.value) for field, node in fields.items()]
            self.places[f"def {name}.__init__"] |= self.parameters(parameters, positions=len(parameters))

    def is_internal(self, constructor):
        """Users cannot call a constructor that takes an object of a private class."""
        kinds = {kind for node in ast.walk(constructor[0].args) for kind in self.sources.classes(node)}
        return any(not self.is_dictionary(kind) for kind in kinds - self.exported)

    def is_dictionary(self, kind):
        return any(name_of(base) == "TypedDict" for base in self.sources.bases(kind))

    def add_function(self, name, nodes, is_method, blocks=False):
        forms = [node for node in nodes if "overload" in decorators(node)] or nodes[-1:]
        signatures = [self.signature(form, is_method, blocks) for form in forms]
        everywhere = set.intersection(*signatures)
        # An argument is only demanded if no overload does without it.
        lines = {line if line in everywhere else line.removeprefix("needs ") for line in set.union(*signatures)}
        self.places[f"def {name}"] |= lines

    def signature(self, function, is_method, blocks):
        given, marks = function.args, decorators(function)
        skipped = int(is_method and "staticmethod" not in marks)
        positional = given.posonlyargs + given.args
        defaults = [None] * (len(positional) - len(given.defaults)) + given.defaults + given.kw_defaults
        parameters = [
            (str(index + 1 - skipped) if one in given.posonlyargs else one.arg, one.annotation, default)
            for index, (one, default) in enumerate(zip(positional + given.kwonlyargs, defaults, strict=True))
        ]
        lines = self.parameters(parameters[skipped:], positions=len(positional) - skipped)
        lines |= {f"argument {stars}" for stars, one in (("*", given.vararg), ("**", given.kwarg)) if one}
        kind = "coroutine" if isinstance(function, ast.AsyncFunctionDef) and not blocks else "function"
        lines |= {f"kind = {kind}", *(f"is a {mark}" for mark in marks & {"classmethod", "contextmanager"})}
        # A subclass keeps the promise of its base.
        bases = {name_of(base) for one in self.sources.classes(function.returns) for base in self.sources.bases(one)}
        lines |= {f"returns = {base}" for base in bases if not base.startswith("_") and base != "Generic"}
        return lines | ({f"returns = {self.spelled(function.returns)}"} if function.returns else set())

    def parameters(self, parameters, positions):
        lines = set()
        for index, (name, annotation, default) in enumerate(parameters):
            lines.add(f"argument {name}" if default else f"needs argument {name}")
            if default:
                lines.add(f"default of {name} = {ast.unparse(default)}")
            if index < positions and not name.isdigit():
                lines.add(f"position {index + 1} = {name}")
            lines |= {f"{name} accepts {member}" for member in self.alternatives(annotation)}
        return lines

    def alternatives(self, node):
        """The members of a union, with aliases replaced by what they stand for."""
        if node is None:
            return []
        if isinstance(node, ast.BinOp):
            return self.alternatives(node.left) + self.alternatives(node.right)
        found = next(iter(self.sources.resolve(node)), None)
        if isinstance(found, ast.Assign | ast.AnnAssign) and not isinstance(found.value, ast.Call):
            return self.alternatives(found.value)
        if isinstance(found, ast.ClassDef) and found not in self.exported and self.is_dictionary(found):
            self.add_class(found.name, found)  # Users write its keys without naming it.
        if isinstance(node, ast.Subscript):
            parts = node.slice.elts if isinstance(node.slice, ast.Tuple) else [node.slice]
            if name_of(node.value) == "Literal":
                return [ast.unparse(part) for part in parts]
            if name_of(node.value) == "Mapping":
                return [f"Mapping[{self.spelled(parts[0])}, {value}]" for value in self.alternatives(parts[1])]
            return [f"{name_of(node.value)}[{', '.join(map(self.spelled, parts))}]"]
        return [f"[{', '.join(map(self.spelled, node.elts))}]" if isinstance(node, ast.List) else name_of(node)]

    def spelled(self, node):
        return " | ".join(sorted(self.alternatives(node)))

    def __str__(self):
        text = []
        for place, lines in sorted(self.places.items()):
            text += [place, *(f"    {line}" for line in sorted(lines))]
        return "\n".join(text)


def definitions(body):
    for node in body:
        if isinstance(node, (*FUNCTIONS, ast.ClassDef)):
            yield node.name, node
        elif isinstance(node, ast.Assign | ast.AnnAssign):
            yield name_of(node.targets[0] if isinstance(node, ast.Assign) else node.target), node


def is_public(member):
    """Every object has a text, so it is no promise that a class makes its own."""
    return not member.startswith("_") or member.endswith("__") and member not in ("__str__", "__repr__")


def unsubscripted(node):
    return node.value if isinstance(node, ast.Subscript) else node


def name_of(node):
    """The name without its module, which depends on how the file imports it."""
    return node.attr if isinstance(node, ast.Attribute) else ast.unparse(node)


def decorators(node):
    return {name_of(each.func if isinstance(each, ast.Call) else each) for each in getattr(node, "decorator_list", ())}


if __name__ == "__main__":
    print(Interface(Sources(Path(sys.argv[1]))))
