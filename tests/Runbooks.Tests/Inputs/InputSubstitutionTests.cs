using System.Diagnostics;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Properties;
using FsCheck;
using FsCheck.Fluent;

namespace Cavra.Actors.Runbooks.Tests.Inputs;

public sealed class InputSubstitutionTests
{
    private static readonly string[] HostileValues =
    [
        "plain",
        "",
        " ",
        "a b",
        "$(touch pwned)",
        "`touch pwned`",
        "; touch pwned",
        "' ; touch pwned ; '",
        "\"; touch pwned; \"",
        "\\",
        "\\'",
        "'\\''",
        "$HOME",
        "${HOME}",
        "a\nb",
        "-n",
        "--",
        "*",
        "~",
        "#x",
        "{{inputs.x}}",
        "|| touch pwned",
        "&& touch pwned",
        "> pwned",
        "!",
        "ä€😀",
        "%s",
        "$'x'",
        "a'b\"c`d$e\\f",
    ];

    [Fact]
    public void SubstituteInputs_AnyValueInArgv_ChangesOnlyTemplates()
    {
        var templates = Gen.Elements("x", "{{inputs.x}}", "a{{inputs.x}}b", "{{ inputs.x }}{{inputs.y}}", "{{.Names}}", "{{")
            .NonEmptyListOf()
            .Select(t => t.ToArray());
        var cases = templates.SelectMany(_ => ArbMap.Default.GeneratorFor<NonNull<string>>(), (t, v) => (Templates: t, Value: v.Get));
        Prop.ForAll(Arb.From(cases), c =>
        {
            var values = new Dictionary<string, string> { ["x"] = c.Value, ["y"] = "Y" };
            var filled = InputSubstitution.SubstituteInputs(new StepCommand { Argv = [.. c.Templates] }, values).Argv;
            return filled.Length == c.Templates.Length && c.Templates.Zip(filled).All(p => GetExpectedArgument(p.First, c.Value) == p.Second);
        }).Check(Reproducible.Cases(500));
    }

    [Theory]
    [InlineData("printf '%s' {{inputs.x}}")]
    [InlineData("printf '%s' \"{{inputs.x}}\"")]
    [InlineData("printf '%s' \"$(printf '%s.' {{inputs.x}})\" | head -c -1")]
    [InlineData("f() { printf '%s' {{inputs.x}}; }; f other")]
    [InlineData("set -- other; printf '%s' {{inputs.x}}")]
    [InlineData("if true; then printf '%s' \"\"{{inputs.x}}\"\"; fi")]
    [InlineData("case x in x) printf '%s' \"{{inputs.x}}\";; esac")]
    [InlineData("v={{inputs.x}}; printf '%s' \"$v\"")]
    public void C08_SubstituteInputs_HostileValueInScript_StaysOneLiteralWord(string script)
    {
        ShellInputBinder.ValidateTemplates(script).ShouldBeNull();
        foreach (var value in HostileValues)
        {
            var command = InputSubstitution.SubstituteInputs(
                new StepCommand { Argv = [script], Shell = true }, new Dictionary<string, string> { ["x"] = value });
            command.Argv.Length.ShouldBe(1);
            RunAndReadOutput(command).ShouldBe(value, command.Argv[0]);
        }
    }

    [Theory]
    [InlineData("echo '{{inputs.x}}'")]
    [InlineData("echo # {{inputs.x}}")]
    [InlineData("cat <<'EOF'\n{{inputs.x}}\nEOF")]
    [InlineData("echo $(( {{inputs.x}} + 1 ))")]
    [InlineData("echo `echo {{inputs.x}}`")]
    [InlineData("echo ${y:-{{inputs.x}}}")]
    [InlineData("echo \"${y:-\"{{inputs.x}}\"}\"")]
    [InlineData("eval {{inputs.x}}")]
    [InlineData("sh -c \"{{inputs.x}}\"")]
    [InlineData("trap \"{{inputs.x}}\" EXIT")]
    [InlineData("python3 -c \"{{inputs.x}}\"")]
    [InlineData("echo 'unclosed {{inputs.x}}")]
    [InlineData("cavra_input_x=1; echo {{inputs.x}}")]
    public void C08_ValidateTemplates_InputCouldBecomeCode_ReturnsError(string script) =>
        ShellInputBinder.ValidateTemplates(script).ShouldNotBeNull();

    [Fact]
    public void SubstituteInputs_Script_ExposesValuesToCommandAnalysis()
    {
        var command = InputSubstitution.SubstituteInputs(
            new StepCommand { Argv = ["rm {{inputs.x}} /srv/a"], Shell = true },
            new Dictionary<string, string> { ["x"] = "-rf" }
        );
        CommandAnalyzer.Analyze(command).Commands.ShouldContain(c => c.Program == "rm" && c.Arguments[0] == new ShellWord("-rf"));
    }

    [Fact]
    public void SubstituteInputs_ScriptWithoutTemplates_IsUnchanged() =>
        InputSubstitution
            .SubstituteInputs(new StepCommand { Argv = ["echo '{{.Names}}'"], Shell = true }, new Dictionary<string, string>())
            .Argv.ShouldBe(["echo '{{.Names}}'"]);

    private static string GetExpectedArgument(string template, string value) =>
        template.Replace("{{ inputs.x }}", "{{inputs.x}}", StringComparison.Ordinal).Split("{{inputs.x}}") is var parts
            ? string.Join(value, parts.Select(p => p.Replace("{{inputs.y}}", "Y", StringComparison.Ordinal))) : "";

    [Theory]
    [InlineData("3", "259200")]
    [InlineData("08", "691200")]
    [InlineData("-2", "-172800")]
    public void SubstituteInputs_IntegerInArithmetic_ComputesResult(string value, string result)
    {
        const string Script = "printf %s \"$(( 0-0+{{inputs.days}} * 86400 ))\"";
        ShellInputBinder.ValidateTemplates(Script, name => name == "days").ShouldBeNull();
        ShellInputBinder.ValidateTemplates(Script, _ => false).ShouldNotBeNull().ShouldContain("type: integer");
        foreach (var script in new[] { Script, "#!/bin/bash\n" + Script })
        {
            var command = new StepCommand { Argv = [script], Shell = true };
            RunAndReadOutput(InputSubstitution.SubstituteInputs(command, new Dictionary<string, string> { ["days"] = value })).ShouldBe(result);
        }
    }

    private static string RunAndReadOutput(StepCommand command)
    {
        var startInfo = new ProcessStartInfo(command.ExecArgv[0])
        {
            UseShellExecute = false,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            WorkingDirectory = Path.GetTempPath(),
        };
        foreach (var argument in command.ExecArgv.Skip(1))
            startInfo.ArgumentList.Add(argument);
        using var process = Process.Start(startInfo)!;
        var output = process.StandardOutput.ReadToEnd();
        process.WaitForExit(30_000).ShouldBeTrue();
        process.StandardError.ReadToEnd().ShouldBeEmpty();
        return output;
    }
}
