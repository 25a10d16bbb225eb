using Cavra.Actors.Runbooks.Loading;

namespace Cavra.Actors.Runbooks.Tests;

/// <summary>Tests the source line of each step, which editors use to navigate from a planned step to its definition.</summary>
public sealed class StepLinesTests
{
    [Fact]
    public void StepLines_YamlWithGroup_HasStartLineOfEachStep() =>
        RunbookLoader.Load("""
            runbook_id: rb-a
            title: T
            prechecks:
              - {name: Look, command: [ls]}
            steps:
              - name: Each
                hosts: [web-1, web-2]
                steps:
                  - {name: One, command: [ls]}
                  - {name: Two, command: [ls]}
              - name: Act
                command: [sleep, "1"]
            """).StepLines.ShouldBe([4, 9, 10, 11]);

    [Fact]
    public void StepLines_Markdown_CoversCommandsQuestionsAndManualSteps()
    {
        var page = "---\nrunbook: {id: rb-a, environments: [dev]}\n---\n# T\n\n```sh\n# timeout: 1m\nls <folder>\n```\n\n"
            + "## Is it full?\n\n### Yes\n\n1. Call them.\n2. Wait.\n\n### No\n\n```sh\nls\n```\n";

        var loaded = RunbookLoader.Load(page, RunbookFormat.Markdown);

        loaded.Problems.ShouldBeEmpty();
        // The step that prompts for a value has the same line as the command that uses the value.
        loaded.StepLines.ShouldBe([8, 8, 11, 15, 21]);
    }
}
