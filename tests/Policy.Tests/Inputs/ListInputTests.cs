using System.Diagnostics;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Inputs;

/// <summary>Tests list inputs: each item becomes a separate argument, regardless of its content.</summary>
public sealed class ListInputTests
{
    private const string Declared = "inputs: [{name: files, type: list}, {name: host, default: web}]";
    private static readonly string[] Evil =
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
    public void ListAlone_InArguments_IsOneForEachItem(string json, string expected) =>
        Plan("[ls, -d, '{{inputs.files}}', '{{inputs.host}}']", json).Steps[1].Command.Argv.ShouldBe(expected.Split('|'));

    [Fact]
    public void List_InAScript_IsAWordForEachItem()
    {
        var script = Plan("'printf \"%s.\" {{inputs.files}} end'\n    shell: true", JsonSerializer.Serialize(Evil)).Steps[1].Command;

        Run(script).ShouldBe(string.Concat(Evil.Append("end").Select(i => i + ".")));
    }

    [Theory]
    [InlineData("[ls, '--file={{inputs.files}}']", "as a whole element")]
    [InlineData("'ls \"{{inputs.files}}\"'\n    shell: true", "leave it unquoted")]
    [InlineData("'x={{inputs.files}}; ls $x'\n    shell: true", "surround it with spaces")]
    [InlineData("[timeout, '{{inputs.files}}', ls]", "select the program")]
    [InlineData("'timeout {{inputs.files}} ls'\n    shell: true", "select the program")]
    [InlineData("[sh, -c, '{{inputs.files}}']", "select the program")]
    [InlineData("[GET, 'https://api-1/x', '{{inputs.files}}']\n    connector: http", "cannot use a list input")]
    [InlineData("[ls]\n    targets: ['host:{{inputs.files}}']", "as a whole element")]
    public void List_WhereItsItemsCannotStand_IsRefusedWhenStored(string command, string problem) =>
        RunbookLoader.Load(Text(command)).Problems.ShouldHaveSingleItem().Message.ShouldContain(problem);

    [Theory]
    [InlineData("""{"a": 1}""", "must be a list")]
    [InlineData("""[["a"]]""", "must be a list")]
    [InlineData("""["ok", "not ok"]""", "item at position 2")]
    public void Items_ThatDoNotFit_AreRefused(string json, string problem)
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
    public void Items_MoreThanAProgramCanTake_AreRefused()
    {
        var input = new InputDeclaration { Name = "files", Type = InputType.List };

        Problem(1001, 1).ShouldContain("1001 items");
        Problem(100, 2000).ShouldContain("200000 characters");

        string Problem(int items, int length) =>
            InputValueValidator
                .ValidateInputs(
                    [input],
                    new Dictionary<string, string> { ["files"] = JsonSerializer.Serialize(Enumerable.Repeat(new string('x', length), items)) }
                )
                .Problems["files"][0];
    }

    [Fact]
    public void Default_IsAList_AndStaysOneInTheNormalForm()
    {
        var runbook = RunbookLoader
            .Load(Text("[ls, '{{inputs.files}}']").Replace("type: list", "type: list, default: [a, b c]", StringComparison.Ordinal))
            .Runbook.ShouldNotBeNull();

        var again = RunbookLoader.Load(CanonicalRunbookSerializer.ToJson(runbook), RunbookFormat.Json).Runbook.ShouldNotBeNull();

        again.Inputs[0].Default.ShouldBe("""["a","b c"]""");
        CanonicalRunbookSerializer.ComputeDigest(again).ShouldBe(CanonicalRunbookSerializer.ComputeDigest(runbook));
        RunbookLoader
            .Load(Text("[ls]").Replace("default: web", "default: [web]", StringComparison.Ordinal))
            .Problems[0]
            .Message.ShouldContain("type list");
    }

    [Theory]
    [InlineData("'b' in inputs.files", true)]
    [InlineData("size(inputs.files) > 2", false)]
    [InlineData("inputs.files.exists(f, f == 'a')", true)]
    public void Condition_ReadsItsItems(string when, bool runs) =>
        (Plan($"[ls]\n    when: \"{when}\"", """["a", "b"]""").Steps[1].Omitted is null).ShouldBe(runs);

    /// <summary>A value that equals the statement separator must not start a new statement.</summary>
    [Theory]
    [InlineData(";")]
    [InlineData("\\;")]
    public void Value_LikeTheSeparatorOfStatements_StaysAValue(string value)
    {
        var command = Plan(
            "['postgresql://db-1/app', 'SELECT $1, $2', '{{inputs.files}}']\n    connector: sql",
            JsonSerializer.Serialize(new[] { value, "DROP TABLE x" })
        )
            .Steps[1]
            .Command;

        SqlStepRequest.Parse(command.Argv, out _)!.Statements.ShouldHaveSingleItem().Values.ShouldBe([value, "DROP TABLE x"]);
    }

    private static SessionPlan Plan(string command, string files) =>
        PlanCompiler
            .Compile(
                new CompileRequest
                {
                    Runbook = RunbookLoader.Load(Text(command)) is { Runbook: { } runbook }
                        ? runbook
                        : throw new InvalidOperationException(RunbookLoader.Load(Text(command)).Problems[0].ToString()),
                    Version = 1,
                    RunbookDigest = "d",
                    Profile = EnvironmentProfile.DevFlex,
                    Policy = PolicyData.Default,
                    InputsJson = System.Collections.Immutable.ImmutableSortedDictionary<string, string>.Empty.Add("files", files),
                }
            )
            .Plan!;

    private static string Text(string command) => $"""
        runbook_id: rb-list
        title: List
        {Declared}
        steps:
          - name: Before
            command: [ls]
          - name: Work
            command: {command.Replace("\n", "\n    ", StringComparison.Ordinal).Replace("\n        ", "\n    ", StringComparison.Ordinal)}
        """;

    private static string Run(StepCommand command)
    {
        using var process = Process.Start(
            new ProcessStartInfo(command.ExecArgv[0], command.ExecArgv.Skip(1)) { RedirectStandardOutput = true, UseShellExecute = false }
        )!;
        var output = process.StandardOutput.ReadToEnd();
        process.WaitForExit();
        return output;
    }
}
