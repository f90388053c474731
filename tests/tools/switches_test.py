"""Which changes of a C++ file can stand behind a run-time switch."""

import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "tools"))

from planting.switches import can_switch  # noqa: E402


def switches(text):
    text = f"namespace a::b {{\nint before() {{ return 0; }}\n{text}\n}}"
    return can_switch(text, text.replace("BUG", "other"))


class Switches(unittest.TestCase):
    def test_fit_into_bodies(self):
        for text in ("int f() { return BUG; }",
                     "auto A::f(B b = {}) const noexcept -> std::pair<int, int> { return BUG; }",
                     "A::A() : a_{1}, b_([] { return 2; }), c_{3} { BUG; }",
                     "void f() try { BUG; } catch (const E& e) { BUG; }",
                     "class A : public B { public: int a{1}; void f() override { BUG; } };",
                     "template <class T> void f(T t) { constexpr int k = BUG; }",
                     "constexpr int k[] = {1'000}; void f() { g('}', \"\\\"}\", R\"(\"})\"); BUG; }",
                     "#define OPEN {\nvoid f() { /* } */ // it's }\n BUG; }"):
            self.assertTrue(switches(text), text)

    def test_fit_nowhere_else(self):
        for text in ("constexpr int k = BUG;",
                     "const Rule rules[] = {{f(), 1}, {BUG, 2}};",
                     "A::A() : a_(1), b_{BUG} {}",
                     "struct A { int a = BUG; };",
                     "enum class E { BUG };",
                     "constexpr int f() { return BUG; }",
                     "int f(int a = BUG) { return BUG; }"):
            self.assertFalse(switches(text), text)


if __name__ == "__main__":
    unittest.main()
