using System.Diagnostics;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Tests.Inputs;

/// <summary>Tests list inputs: each item becomes a separate argument, regardless of its content.</summary>
public sealed class ListInputTests
{
    private const string InputDeclarations = "inputs: [{name: files, type: list}, {name: host, default: web}]";
    private static readonly string[] HostileValues =
    [
        "a b",
        "",
        "$(touch pwned)",
        "'; touch pwned; '",
        "\"",
        "\\",
        "-n",
        "a\nb",
        "*",
        "{{inputs.files}}",
        "$HOME",
    ];

    [Theory]
    [InlineData("""["a b", "-x", 3]""", "ls|-d|a b|-x|3|web")]
    [InlineData("""[]""", "ls|-d|web")]
    [InlineData("\"one\"", "ls|-d|one|web")]
    public void Compile_ListAsWholeArgument_ExpandsToOneArgumentPerItem(string json, string expected) =>
        CompilePlan("[ls, -d, '{{inputs.files}}', '{{inputs.host}}']", json).Steps[1].Command.Argv.ShouldBe(expected.Split('|'));

    [Fact]
    public void Compile_ListInScript_ExpandsToOneWordPerItem()
    {
        var script = CompilePlan("'printf \"%s.\" {{inputs.files}} end'\n    shell: true", JsonSerializer.Serialize(HostileValues)).Steps[1].Command;

        RunAndReadOutput(script).ShouldBe(string.Concat(HostileValues.Append("end").Select(i => i + ".")));
    }

    [Theory]
    [InlineData("[ls, '--file={{inputs.files}}']", "a separate list element")]
    [InlineData("'ls \"{{inputs.files}}\"'\n    shell: true", "leave it unquoted")]
    [InlineData("'x={{inputs.files}}; ls $x'\n    shell: true", "surround it with spaces")]
    [InlineData("[timeout, '{{inputs.files}}', ls]", "select the program")]
    [InlineData("'timeout {{inputs.files}} ls'\n    shell: true", "select the program")]
    [InlineData("[sh, -c, '{{inputs.files}}']", "select the program")]
    [InlineData("[GET, 'https://api-1/x', '{{inputs.files}}']\n    connector: http", "cannot use a list input")]
    [InlineData("[ls]\n    targets: ['host:{{inputs.files}}']", "a separate list element")]
    public void Load_ListInUnsupportedPosition_ReportsProblem(string command, string problem) =>
        RunbookLoader.Load(CreateRunbookYaml(command)).Problems.ShouldHaveSingleItem().Message.ShouldContain(problem);

    [Theory]
    [InlineData("""{"a": 1}""", "must be a list")]
    [InlineData("""[["a"]]""", "must be a list")]
    [InlineData("""["ok", "not ok"]""", "item at position 2")]
    public void ValidateInputs_InvalidItems_ReportsProblem(string json, string problem)
    {
        var input = new InputDeclaration { Name = "files", Type = InputType.List, Pattern = "[a-z]+" };

        InputValueValidator
            .ValidateInputs([input], new Dictionary<string, string> { ["files"] = json })
            .Problems["files"]
            .ShouldHaveSingleItem()
            .ShouldContain(problem);
        InputValueValidator
            .ValidateInputs([input with { Type = InputType.String }], new Dictionary<string, string> { ["files"] = """["a"]""" })
            .Problems["files"][0]
            .ShouldContain("not a list");
    }

    [Fact]
    public void ValidateInputs_ListExceedsLimits_ReportsProblem()
    {
        var input = new InputDeclaration { Name = "files", Type = InputType.List };

        GetProblem(1001, 1).ShouldContain("1001 items");
        GetProblem(100, 2000).ShouldContain("200000 characters");

        string GetProblem(int itemCount, int length) =>
            InputValueValidator
                .ValidateInputs(
                    [input],
                    new Dictionary<string, string> { ["files"] = JsonSerializer.Serialize(Enumerable.Repeat(new string('x', length), itemCount)) }
                )
                .Problems["files"][0];
    }

    [Fact]
    public void Load_ListDefault_RoundTripsThroughCanonicalJson()
    {
        var runbook = RunbookLoader
            .Load(CreateRunbookYaml("[ls, '{{inputs.files}}']").Replace("type: list", "type: list, default: [a, b c]", StringComparison.Ordinal))
            .Runbook.ShouldNotBeNull();

        var reloaded = RunbookLoader.Load(CanonicalRunbookSerializer.ToJson(runbook), RunbookFormat.Json).Runbook.ShouldNotBeNull();

        reloaded.Inputs[0].Default.ShouldBe("""["a","b c"]""");
        CanonicalRunbookSerializer.ComputeDigest(reloaded).ShouldBe(CanonicalRunbookSerializer.ComputeDigest(runbook));
        RunbookLoader
            .Load(CreateRunbookYaml("[ls]").Replace("default: web", "default: [web]", StringComparison.Ordinal))
            .Problems[0]
            .Message.ShouldContain("type list");
    }

    [Theory]
    [InlineData("'b' in inputs.files", true)]
    [InlineData("size(inputs.files) > 2", false)]
    [InlineData("inputs.files.exists(f, f == 'a')", true)]
    public void Compile_ConditionOnList_EvaluatesItems(string when, bool runs) =>
        (CompilePlan($"[ls]\n    when: \"{when}\"", """["a", "b"]""").Steps[1].Omitted is null).ShouldBe(runs);

    /// <summary>A value that equals the statement separator must not start a new statement.</summary>
    [Theory]
    [InlineData(";")]
    [InlineData("\\;")]
    public void Compile_ItemEqualsSqlStatementSeparator_StaysAValue(string value)
    {
        var command = CompilePlan(
            "['postgresql://db-1/app', 'SELECT $1, $2', '{{inputs.files}}']\n    connector: sql",
            JsonSerializer.Serialize(new[] { value, "DROP TABLE x" })
        )
            .Steps[1]
            .Command;

        SqlStepRequest.Parse(command.Argv, out _)!.Statements.ShouldHaveSingleItem().Values.ShouldBe([value, "DROP TABLE x"]);
    }

    private static SessionPlan CompilePlan(string command, string filesJson) =>
        PlanCompiler
            .Compile(
                new CompileRequest
                {
                    Runbook = RunbookLoader.Load(CreateRunbookYaml(command)) is { Runbook: { } runbook }
                        ? runbook
                        : throw new InvalidOperationException(RunbookLoader.Load(CreateRunbookYaml(command)).Problems[0].ToString()),
                    Version = 1,
                    RunbookDigest = "d",
                    Profile = EnvironmentProfile.DevFlex,
                    Policy = PolicyData.Default,
                    InputsJson = System.Collections.Immutable.ImmutableSortedDictionary<string, string>.Empty.Add("files", filesJson),
                }
            )
            .Plan!;

    private static string CreateRunbookYaml(string command) => $"""
        runbook_id: rb-list
        title: List
        {InputDeclarations}
        steps:
          - name: Before
            command: [ls]
          - name: Work
            command: {command.Replace("\n", "\n    ", StringComparison.Ordinal).Replace("\n        ", "\n    ", StringComparison.Ordinal)}
        """;

    private static string RunAndReadOutput(StepCommand command)
    {
        using var process = Process.Start(
            new ProcessStartInfo(command.ExecArgv[0], command.ExecArgv.Skip(1)) { RedirectStandardOutput = true, UseShellExecute = false }
        )!;
        var output = process.StandardOutput.ReadToEnd();
        process.WaitForExit();
        return output;
    }
}
