using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Inputs.Places;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.CommandAnalysis.Tests;

/// <summary>Tests the analysis of typical bash scripts: every program is detected, with no false positives.</summary>
public sealed class BashScriptAnalysisTests
{
    [Theory]
    [InlineData("if [[ -f app.pid && ! $x =~ ^(a|b)+$ ]]; then echo runs; fi", "echo")]
    [InlineData("[[ $(id -u) -eq 0 ]] || echo no", "id echo")]
    [InlineData("(( i++ )); ((i > 3)) && echo x", "echo")]
    [InlineData("((ls); (id))", "ls id")]
    [InlineData("echo $((ls); id)", "ls id echo")]
    [InlineData("a=(x y z); a+=(w); a[0]=v; a[$i]=v; echo \"${a[@]}\"", "echo")]
    [InlineData("a=(\n  one # first\n  $(ls)\n)\necho", "ls echo")]
    [InlineData("f() { local -a b=(1 2); local x=$(ls); echo $x; }; f", "local ls local echo f")]
    [InlineData("function f {\n  echo a\n}\nf", "echo f")]
    [InlineData("select x in a b; do echo $x; break; done", "echo break")]
    [InlineData("while IFS= read -r f; do echo \"$f\"; done < <(ls -1)", "read echo ls")]
    [InlineData("grep x <<< \"$text\"", "grep")]
    [InlineData("for i in {1..3}; do echo $i; done", "echo")]
    [InlineData("diff <(ls a) <(ls b)", "ls ls diff")]
    [InlineData("IFS=$'\\n\\t'; printf $'it\\'s %s\\n' a", "printf")]
    [InlineData("$'\\x69d' -u", "id")]
    [InlineData("x=${y//[^a-z]/}; [[ $x == [a-c]* ]] && echo ${x^^}", "echo")]
    public void Analyze_BashScript_FindsExactlyItsPrograms(string script, string programs)
    {
        var facts = CommandAnalyzer.Analyze(new StepCommand { Argv = ["bash", "-c", script] });
        facts.Opaque.ShouldBeEmpty();
        facts.Commands.Skip(1).Select(c => c.Program).Order(StringComparer.Ordinal).ShouldBe(programs.Split(' ').Order(StringComparer.Ordinal));
    }

    [Theory]
    [InlineData("coproc ls", "coproc")]
    [InlineData("[[ -f x; ls", "[[ test has no closing ]]")]
    [InlineData("a=(x; ls", "array is not closed")]
    public void Analyze_UnparsableScript_ReportsReason(string script, string reason) =>
        CommandAnalyzer.Analyze(new StepCommand { Argv = ["bash", "-c", script] })
            .Opaque.ShouldContain(o => o.Kind == OpaqueCommandKinds.Unreadable && o.Detail.Contains(reason));

    [Fact]
    public void Analyze_ScriptWithShebang_UsesInterpreterSyntax()
    {
        // Both scripts would run `reboot` under sh, but are harmless under the interpreter in their shebang.
        foreach (var script in new[] { "#!/usr/bin/env python3\nreboot", "#!/bin/bash\n((reboot))" })
            CommandAnalyzer.Analyze(new StepCommand { Argv = [script], Shell = true }).Commands.Any(c => c.Program == "reboot").ShouldBeFalse();
    }

    [Fact]
    public void Analyze_DoubleBracketsInPosixShell_FindsCommandInside() =>
        // sh does not support `[[`, so it would run the `reboot` after `||`.
        CommandAnalyzer.Analyze(new StepCommand { Argv = ["[[ a || reboot ]]"], Shell = true }).Commands.ShouldContain(c => c.Program == "reboot");

    [Theory]
    [InlineData("echo x", null, "")]
    [InlineData("#!/bin/bash\necho x", "/bin/bash", "/bin/bash")]
    [InlineData("#! /bin/bash -eu\r\necho x", "/bin/bash", "/bin/bash|-eu")]
    [InlineData("#!/usr/bin/env python3\nprint(1)", "python3", "/usr/bin/env|python3")]
    [InlineData("#!/usr/bin/env -S A=1 node --x\n1", "node", "/usr/bin/env|-S A=1 node --x")]
    [InlineData("#!\necho", null, "")]
    [InlineData("# !/bin/bash", null, "")]
    public void FromScript_Shebang_ReturnsInterpreter(string script, string? path, string argv)
    {
        var interpreter = ShebangInterpreter.FromScript(script);
        interpreter?.Path.ShouldBe(path);
        string.Join('|', interpreter?.Argv ?? []).ShouldBe(argv);
    }

    [Fact]
    public void Analyze_PythonScript_ReportsInterpreterAsProgram()
    {
        var facts = CommandAnalyzer.Analyze(new StepCommand { Argv = ["#!/usr/bin/env python3\nimport os; print('$(reboot)')\n"], Shell = true });
        facts.Commands[0].Program.ShouldBe("python3");
        facts.Opaque.Count.ShouldBe(0);
    }

    [Fact]
    public void SubstituteInputs_ScriptWithShebang_KeepsShebangFirst()
    {
        var values = new Dictionary<string, string> { ["x"] = "a b" };
        InputSubstitution.SubstituteInputs(new StepCommand { Argv = ["#!/bin/bash\necho {{inputs.x}}"], Shell = true }, values).Argv
            .ShouldBe(["#!/bin/bash\ncavra_input_x='a b'\necho \"${cavra_input_x}\""]);
    }

    [Theory]
    [InlineData("[[ {{inputs.x}} == a* ]] && echo yes", true)]
    [InlineData("[[ {{inputs.x}} -gt 5 ]] && echo yes", false)]
    [InlineData("(( {{inputs.x}} > 5 )) && echo yes", false)]
    [InlineData("echo a; (( {{inputs.x}} > 5 )) && echo yes", false)]
    [InlineData("echo $(( {{inputs.x}} + 1 ))", false)]
    [InlineData("a[{{inputs.x}}]=1", false)]
    [InlineData("[ {{inputs.x}} -gt 5 ] && (( RANDOM > 5 ))", true)]
    public void AnalyzeArguments_InputInBashArithmetic_IsRejected(string script, bool allowed) =>
        TemplateQuotingAnalyzer.AnalyzeArguments(["bash", "-c", script]).TrueForAll(p => p.Problem is null).ShouldBe(allowed);

    [Theory]
    [InlineData("[")]
    [InlineData("((")]
    [InlineData("a=(")]
    [InlineData("$((")]
    [InlineData("${a-$b}")]
    [InlineData("$(a) ")]
    [InlineData("a | ")]
    [InlineData("'\"' \"'\" ")]
    [InlineData("{{inputs.x}} ${a-$b} ")]
    [InlineData("echo '{{inputs.x}}' ")]
    public void Analyze_LargeScript_AllocatesLinearly(string fragment)
    {
        // Allocations must grow linearly with the script size. Code that copies the remaining text for each fragment would grow
        // quadratically.
        long MeasureAllocatedBytes(int size)
        {
            var script = "#!/bin/bash\n" + string.Concat(Enumerable.Repeat(fragment, size / fragment.Length));
            var before = GC.GetAllocatedBytesForCurrentThread();
            CommandAnalyzer.Analyze(new StepCommand { Argv = [script], Shell = true });
            ShellInputBinder.ValidateTemplates(script);
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }

        MeasureAllocatedBytes(1024);
        MeasureAllocatedBytes(32 * 1024).ShouldBeLessThan((MeasureAllocatedBytes(8 * 1024) * 6) + 200_000);
    }
}
