"""Finds the statements of a C file that can be mutated, and generates their mutants.

libclang provides the statements of each function. A mutant changes one token or whole statements. It preserves line numbers,
including those in assertions, so a mutant without effect compiles to exactly the object code of the original file.
"""
import bisect
import re
from collections import Counter
from dataclasses import dataclass, field
from pathlib import Path
from typing import Iterator, Sequence

from clang.cindex import Cursor, CursorKind, Diagnostic, Index, TokenKind, TypeKind

from .errors import Failure
from .mutant import Definition, Mutant, Places
from .workspace import digest

NEIGHBOUR = {"<": "<=", "<=": "<", ">": ">=", ">=": ">", "==": "!=", "!=": "=="}
OPPOSITE = {"true": "false", "false": "true"}
INTEGER = re.compile(r"(0[xX][0-9a-fA-F]+|[0-9]+)([uUlL]*)")
# Statements that start with these words only check or log, so they are not mutated.
SILENT = {"assert", "_Static_assert", "static_assert", "log_debug", "log_info", "log_warn", "log_error"}
NAMED_DEFECT = {"bug_active", "bug_any_active"}
JUMPS = {"return", "break", "continue", "goto"}
ASSIGNMENTS = {"=", "+=", "-=", "*=", "/=", "%=", "|=", "&=", "^=", "<<=", ">>=", "++", "--"}
LABELS = (CursorKind.CASE_STMT, CursorKind.DEFAULT_STMT, CursorKind.LABEL_STMT)
LOOPS_AND_SWITCH = (CursorKind.FOR_STMT, CursorKind.WHILE_STMT, CursorKind.SWITCH_STMT)


@dataclass(frozen=True)
class Token:
    text: str
    start: int  # byte offset in the file
    end: int
    is_name: bool


@dataclass
class Statement:
    kind: CursorKind
    first: int  # `first` and `last` are token indexes
    last: int
    parts: list["Statement"] = field(default_factory=list)  # nested statements; for an `if`, its one or two branches
    labelled: bool = False


class Function:
    """The statements of one function, and their possible mutations."""

    def __init__(self, cursor: Cursor, body: Cursor, source: bytes) -> None:
        self.source = source
        self.tokens = [Token(token.spelling, token.extent.start.offset, token.extent.end.offset,
                             token.kind == TokenKind.IDENTIFIER)
                       for token in body.get_tokens() if token.kind != TokenKind.COMMENT]
        self.starts = [token.start for token in self.tokens]
        self.body = self.statement(body)
        self.texts = self.tokens_of_messages(body)
        result = cursor.result_type
        self.early_return = {TypeKind.VOID: "return;", TypeKind.RECORD: f"return ({result.spelling}){{0}};"}.get(
            result.get_canonical().kind, "return 0;")

    # -- parsing --

    def first_token(self, cursor: Cursor) -> int:
        return bisect.bisect_left(self.starts, cursor.extent.start.offset)

    def level(self, first: int) -> Iterator[int]:
        """Yields the indexes from `first` on that are not in nested brackets, through the bracket that closes this level."""
        depth = 0
        for at in range(first, len(self.tokens)):
            text = self.tokens[at].text
            depth -= text in (")", "]", "}")
            if depth <= 0:
                yield at
            if depth < 0:
                return
            depth += text in ("(", "[", "{")

    def closing(self, opening: int) -> int:
        return max(self.level(opening + 1))

    def semicolon(self, first: int) -> int:
        return next(at for at in self.level(first) if self.tokens[at].text == ";")

    def statement(self, cursor: Cursor) -> Statement:
        """Parses a statement. Its end is taken from the tokens, because libclang misplaces an end inside a macro argument."""
        first, children = self.first_token(cursor), list(cursor.get_children())
        if cursor.kind in LABELS:
            inner = self.statement(children[-1])
            inner.labelled = True
            return inner
        if cursor.kind == CursorKind.COMPOUND_STMT and self.tokens[first].text == "{":
            return Statement(cursor.kind, first, self.closing(first), [self.statement(child) for child in children])
        inside = (children[1:] if cursor.kind == CursorKind.IF_STMT else children[:1] if cursor.kind == CursorKind.DO_STMT
                  else children[-1:] if cursor.kind in LOOPS_AND_SWITCH else [])
        parts = [self.statement(child) for child in inside if self.first_token(child) > first]  # excludes macro expansions
        ends_with_part = parts and cursor.kind != CursorKind.DO_STMT
        last = parts[-1].last if ends_with_part else self.semicolon(parts[-1].last + 1 if parts else first)
        return Statement(cursor.kind, first, last, parts)

    def tokens_of_messages(self, body: Cursor) -> set[int]:
        """Returns the format and later arguments of calls such as error_set(), but not of snprintf(), which may build a path."""
        texts: set[int] = set()
        for call in body.walk_preorder():
            if call.kind != CursorKind.CALL_EXPR or "printf" in call.spelling or call.referenced is None:
                continue
            callee, first = call.referenced.type, self.first_token(call)
            if callee.kind == TypeKind.FUNCTIONPROTO and callee.is_function_variadic() \
                    and self.tokens[first].text == call.spelling:
                arguments = list(self.level(first + 2))
                texts.update(range(next((at for at in arguments if self.tokens[at].text[0] == '"'), arguments[-1]),
                                   arguments[-1]))
        return texts

    def words(self, statement: Statement) -> list[str]:
        return [token.text for token in self.tokens[statement.first:statement.last + 1]]

    def head(self, statement: Statement) -> list[int]:
        """Returns the indexes of the statement's tokens, excluding those of nested statements."""
        return [at for at in range(statement.first, statement.last + 1)
                if not any(part.first <= at <= part.last for part in statement.parts)]

    def is_silent(self, statement: Statement) -> bool:
        words = self.words(statement)
        if statement.kind in (CursorKind.COMPOUND_STMT, CursorKind.IF_STMT) and statement.parts:
            return all(self.is_silent(part) for part in statement.parts)
        return words[0] in SILENT or words == [";"] or (words[:3] == ["(", "void", ")"] and len(words) == 5)

    def is_named_defect(self, statement: Statement) -> bool:
        """Recognises `if (… && bug_active(…) && …)`, whose condition and first branch are dead code in an ordinary build."""
        if self.tokens[statement.first].text != "if":
            return False
        condition = ["&&"] + [self.tokens[at].text for at in self.level(statement.first + 2)]
        return "||" not in condition and "?" not in condition and any(
            before == "&&" and word in NAMED_DEFECT for before, word in zip(condition, condition[1:]))

    def is_place(self, statement: Statement) -> bool:
        return not self.is_silent(statement) and not self.is_named_defect(statement)

    def live(self, statement: Statement, siblings: Sequence[Statement] = ()) -> Iterator[tuple[Statement, Sequence[Statement]]]:
        """Yields each mutable statement with all statements of its block, or with none if it is a body without braces."""
        if self.is_silent(statement):
            return
        is_block = self.tokens[statement.first].text == "{"
        if not is_block and not self.is_named_defect(statement):
            yield statement, siblings
        for part in statement.parts[self.is_named_defect(statement):]:
            yield from self.live(part, statement.parts if is_block else ())

    # -- mutating; each change is (kind, start, end, replacement) --

    def span(self, statement: Statement) -> tuple[int, int]:
        return self.tokens[statement.first].start, self.tokens[statement.last].end

    def changes_of_tokens(self, statement: Statement) -> Iterator[tuple[str, int, int, str]]:
        for at in self.head(statement):
            token = self.tokens[at]
            if at in self.texts or [each.text for each in self.tokens[at - 1:at + 2]] == ["{", "0", "}"]:  # zero initialiser
                continue
            if token.text in NEIGHBOUR:
                yield "comparison", token.start, token.end, NEIGHBOUR[token.text]
            elif token.text in OPPOSITE:
                yield "constant", token.start, token.end, OPPOSITE[token.text]
            elif number := INTEGER.fullmatch(token.text):
                value = int(number[1], 8 if re.fullmatch("0[0-7]+", number[1]) else 0)
                for other in (value + 1, value - 1)[:2 if value else 1]:
                    yield "constant", token.start, token.end, f"{other}{number[2]}"

    def may_interfere(self, one: Statement, other: Statement) -> bool:
        """Returns False for two plain assignments where neither mentions the other's target, so that order cannot matter."""
        def is_plain(statement: Statement) -> bool:
            return statement.kind.is_expression() and not any(
                self.tokens[at].is_name and self.tokens[at + 1].text == "(" for at in range(statement.first, statement.last))

        def sets(statement: Statement) -> set[str]:
            targets, name = set(), ""
            for token in self.tokens[statement.first:statement.last]:
                if token.text in ASSIGNMENTS:
                    targets.add(name)
                name = token.text if token.is_name else name
            return targets

        def is_indirect(statement: Statement) -> bool:
            return bool({"*", "[", "++", "--"} & set(self.words(statement)[:1])) or "[" in self.words(statement)

        return (not is_plain(one) or not is_plain(other) or is_indirect(one) or is_indirect(other)
                or bool(sets(one) & set(self.words(other)) or sets(other) & set(self.words(one))))

    def can_move(self, statement: Statement) -> bool:
        return (statement.kind != CursorKind.DECL_STMT and self.tokens[statement.first].text not in JUMPS
                and self.is_place(statement))

    def changes(self, statement: Statement, siblings: Sequence[Statement]) -> Iterator[tuple[str, int, int, str]]:
        yield from self.changes_of_tokens(statement)
        (start, end), word = self.span(statement), self.tokens[statement.first].text
        is_last = statement is self.body.parts[-1]
        if statement.kind != CursorKind.DECL_STMT and not statement.parts and not (is_last and word == "return"):
            yield "drop", start, end, "{}" + "\n" * self.source.count(b"\n", start, end)
        if not siblings or not self.can_move(statement):
            return
        if not is_last or statement.parts:  # Returning before a simple last statement is the same as dropping it.
            yield "return", start, start, self.early_return + " "
        for following in siblings[siblings.index(statement) + 1:][:1]:
            if self.can_move(following) and not following.labelled and self.may_interfere(statement, following):
                after, last = self.span(following)
                yield "swap", start, last, (self.source[after:last] + self.source[end:after] + self.source[start:end]).decode()


def find(tree: Path, file: str, flags: Sequence[str]) -> Places:
    """Returns the mutants of `tree`/`file`. `flags` are the compiler flags (-I, -D) needed to parse it."""
    source = (tree / file).read_bytes()
    unit = Index.create().parse(str(tree / file), list(flags))
    for diagnostic in unit.diagnostics:
        if diagnostic.severity >= Diagnostic.Error:
            raise Failure(f"{file} cannot be parsed: {diagnostic}")
    places = Places()
    for cursor in unit.cursor.get_children():
        if cursor.kind != CursorKind.FUNCTION_DECL or not cursor.is_definition() or cursor.location.file.name != unit.spelling:
            continue
        body = list(cursor.get_children())[-1]
        if source[body.extent.start.offset] != ord("{"):  # The function is defined by a macro.
            continue
        places.functions[cursor.spelling] = Definition(
            cursor.extent.start.offset, cursor.location.offset, body.extent.start.offset, body.extent.end.offset,
            [parameter.spelling for parameter in cursor.get_arguments()], cursor.type.is_function_variadic())
        function, seen = Function(cursor, body, source), Counter[str]()
        for statement, siblings in function.live(function.body):
            head = [function.tokens[at].text for at in function.head(statement)]
            for kind, start, end, replacement in function.changes(statement, siblings):
                # The name hashes tokens, not line numbers. It changes only with this statement or an identical earlier one.
                mark = digest(kind, *head, *source[start:end].split(), *replacement.split())
                seen[mark] += 1
                name = f"{file}:{cursor.spelling}:{kind}:{digest(mark, str(seen[mark]))[:6]}"
                places.mutants.append(Mutant(name, file, source.count(b"\n", 0, start) + 1, kind, start, end, replacement,
                                             len(places.statements)))
            places.statements.append((*function.span(statement), bool(siblings)))
    return places
