using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Commands;

/// <summary>Fuzz tests: the parsers must return a result for any input. The seeds are fixed so that failures are reproducible.</summary>
public sealed class ParserFuzzTests
{
    private static readonly string[] ShellFragments =
    [
        " ",
        "\n",
        ";",
        ";;",
        "&",
        "&&",
        "|",
        "||",
        "(",
        ")",
        "{",
        "}",
        "<",
        ">",
        "<<",
        "<<-",
        "<<<",
        ">&",
        "<(",
        "$",
        "${",
        "$(",
        "$((",
        "))",
        "`",
        "'",
        "\"",
        "\\",
        "#",
        "~",
        "*",
        "?",
        "[",
        "]",
        "!",
        "if",
        "then",
        "fi",
        "for",
        "in",
        "do",
        "done",
        "case",
        "esac",
        "while",
        "function",
        "f()",
        "EOF",
        "a",
        "1",
        "=",
        "A=b",
        "$'",
        "$@",
        "rm",
        "-rf",
        "sh",
        "-c",
        "eval",
        "trap",
        "find",
        "-exec",
        "xargs",
        "psql",
        "env",
        "{{inputs.x}}",
        "\t",
        "\r",
        "cavra_input_x=",
        "é",
        "\0",
    ];

    private const string CorruptingCharacters = "{}[]:,&*!|>'\"%@`#-?\n\t\\ \0\ud800é";

    private static readonly string[] SqlFragments =
    [
        "drop",
        " ",
        "table",
        "database",
        "$$",
        "$a$",
        "$",
        "'",
        "\"",
        "--",
        "\n",
        "/*",
        "*/",
        "\\",
        "\\!",
        ";",
        "E'",
        "delete",
        "from",
        "update",
        "set",
        "where",
        "`",
        "|",
        "é",
        "1",
    ];

    [Fact]
    [Trait("Tier", "Slow")]
    public void Evaluate_RandomScripts_DoesNotThrow()
    {
        var random = new Random(4711);
        for (var round = 0; round < 20_000; round++)
        {
            var script = JoinRandomFragments(random, ShellFragments, 24);
            var question = new PolicyQuestion
            {
                Profile = EnvironmentProfile.StagingStandard,
                Command = new StepCommand { Argv = [script], Shell = true },
            };
            Should.NotThrow(() => PolicyEvaluator.Evaluate(question, PolicyData.Default), $"round {round}: {script}");
            Should.NotThrow(() => ShellInputBinder.ValidateTemplates(script), $"round {round}: {script}");
        }
    }

    [Fact]
    public void Evaluate_RandomArgvAndSql_DoesNotThrow()
    {
        var random = new Random(4712);
        for (var round = 0; round < 10_000; round++)
        {
            var sql = JoinRandomFragments(random, SqlFragments, 16);
            StepCommand[] commands =
            [
                new() { Argv = ["psql", "-c", sql] },
                new() { Argv = [.. Enumerable.Range(0, random.Next(1, 8)).Select(_ => ShellFragments[random.Next(ShellFragments.Length)])] },
            ];
            foreach (var command in commands)
                Should.NotThrow(
                    () =>
                        PolicyEvaluator.Evaluate(new PolicyQuestion { Profile = EnvironmentProfile.DevFlex, Command = command }, PolicyData.Default),
                    $"round {round}: {command}"
                );
        }
    }

    [Theory]
    [InlineData("$(")]
    [InlineData("${a:-")]
    [InlineData("\"${a:-")]
    [InlineData("(")]
    [InlineData("`")]
    [InlineData("$((")]
    [InlineData("case a in a) ")]
    [InlineData("sh -c '")]
    public void Evaluate_DeeplyNestedScript_Denies(string fragment)
    {
        var script = string.Concat(Enumerable.Repeat(fragment, 32_000 / fragment.Length));
        PolicyEvaluator
            .Evaluate(
                new PolicyQuestion
                {
                    Profile = EnvironmentProfile.StagingStandard,
                    Command = new StepCommand { Argv = [script], Shell = true },
                },
                PolicyData.Default
            )
            .Verdict.ShouldBe(Verdict.Deny);
    }

    [Fact]
    public void Evaluate_DeeplyNestedDollarQuotes_Denies()
    {
        var sql = string.Concat(Enumerable.Range(0, 4000).Select(i => $"$a{i}$ "));
        PolicyEvaluator
            .Evaluate(
                new PolicyQuestion
                {
                    Profile = EnvironmentProfile.DevFlex,
                    Command = new StepCommand { Argv = ["psql", "-c", sql] },
                },
                PolicyData.Default
            )
            .Verdict.ShouldBe(Verdict.Deny);
    }

    [Fact]
    public void Load_CorruptedRunbook_ReturnsProblemsOrRunbook()
    {
        var random = new Random(4713);
        for (var round = 0; round < 3_000; round++)
        {
            var text = new StringBuilder(RunbookSamples.Contract);
            for (var edit = random.Next(1, 6); edit > 0; edit--)
            {
                var index = random.Next(text.Length);
                switch (random.Next(3))
                {
                    case 0:
                        text.Remove(index, Math.Min(random.Next(1, 9), text.Length - index));
                        break;
                    case 1:
                        text.Insert(index, CorruptingCharacters[random.Next(CorruptingCharacters.Length)]);
                        break;
                    default:
                        text.Insert(index, text.ToString(random.Next(text.Length - 20), 20));
                        break;
                }
            }

            var loaded = RunbookLoader.Load(text.ToString());
            loaded.IsValid.ShouldBe(loaded.Problems.Count == 0, $"round {round}");
        }
    }

    private static string JoinRandomFragments(Random random, string[] fragments, int maxCount) =>
        string.Concat(Enumerable.Range(0, random.Next(1, maxCount)).Select(_ => fragments[random.Next(fragments.Length)]));
}
