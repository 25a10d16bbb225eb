using System.Text.Json.Nodes;

namespace Cavra.Actors.SystemTests.Sessions;

/// <summary>Tests a runbook that calls another runbook with <c>use</c>, on a real worker.</summary>
[Collection(DefaultInstallationCollection.Name)]
public sealed class NestedRunbookSystemTests(DefaultInstallationFixture fixture)
{
    private const string HostileInput = "it's \"quoted\" $(id) `id` ${HOME} ; exit 9 #\n{{inputs.other}} \\\n'\"'\"' & last";

    // A literal in a runbook may contain another tool's template syntax, but Cavra would expand its own, so replace that part.
    private static readonly string HostileLiteral = HostileInput.Replace("inputs.other", ".Other", StringComparison.Ordinal);

    [Fact]
    public async Task NestedRunbook_InputsWithShellSyntax_ArePassedLiterally()
    {
        var client = fixture.Client;
        await client.PutRunbookAsync("rb-says", """
            runbook_id: rb-says
            title: Says what it is given
            inputs: [{name: text, required: true}, {name: mark, required: true}]
            steps:
              - name: Say
                shell: true
                command: printf '%s|' {{inputs.text}} "{{inputs.mark}}"
                confidence_score: 0.99
            """);
        await client.PutRunbookAsync("rb-uses", $$$"""
            runbook_id: rb-uses
            title: Uses it twice
            inputs: [{name: words, required: true}, {name: again, type: boolean, default: true}]
            steps:
              - {name: First, use: rb-says, with: {text: "{{inputs.words}}", mark: {{{JsonValue.Create(HostileLiteral).ToJsonString()}}}}}
              - {name: Second, use: rb-says, with: {text: "a{{inputs.words}}", mark: b}, when: inputs.again}
              - {name: Never, use: rb-says, with: {text: c, mark: c}, when: "!inputs.again"}
            """);

        var session = await client.StartSessionAsync("USE-1", "rb-uses", "dev-flex", new() { ["words"] = HostileInput });
        var events = await client.WaitForEndAsync(session);

        events[^1]["event"]!.GetValue<string>().ShouldBe("session.completed");
        var output = events.Where(e => e["event"]!.GetValue<string>() == "execution.step.output").Select(e => e["payload"]!["data"]!.GetValue<string>());
        string.Concat(output).ShouldBe($"{HostileInput}|{HostileLiteral}|a{HostileInput}|b|");
    }

    [Fact]
    public async Task NestedRunbook_StepOutputs_FlowInAndBackOut()
    {
        var client = fixture.Client;
        await client.PutRunbookAsync("rb-count", """
            runbook_id: rb-count
            title: Counts letters
            inputs: [{name: text, required: true, pattern: "[^!]+"}, {name: enough, type: integer, default: 0}]
            steps:
              - name: Count
                id: count
                shell: true
                command: printf '%s' {{inputs.text}} | wc -c
                outputs: [{name: letters, pattern: '[0-9]+'}]
                confidence_score: 0.99
              - {name: Too short, command: [/bin/false], when: int(steps.count.letters) < inputs.enough, confidence_score: 0.99}
            outputs: {letters: "{{steps.count.letters}}"}
            """);
        await client.PutRunbookAsync("rb-finds", """
            runbook_id: rb-finds
            title: Finds a text and has it counted
            inputs: [{name: say, required: true}]
            steps:
              - {name: Find, id: find, command: [/bin/echo, "{{inputs.say}}"], outputs: [{name: said}], confidence_score: 0.99}
              - {name: Count it, id: counted, use: rb-count, with: {text: "{{steps.find.said}}"}}
              - {name: Count again, use: rb-count, with: {text: "abc", enough: "{{steps.counted.letters}}"}, when: int(steps.counted.letters) < 3}
              - {name: Tell, command: [/bin/echo, "letters:{{steps.counted.letters}}"], confidence_score: 0.99}
            """);

        var succeeded = await client.WaitForEndAsync(await client.StartSessionAsync("USE-2", "rb-finds", "dev-flex", new() { ["say"] = "it's $(id)" }));
        var refused = await client.WaitForEndAsync(await client.StartSessionAsync("USE-3", "rb-finds", "dev-flex", new() { ["say"] = "no!" }));

        succeeded[^1]["event"]!.GetValue<string>().ShouldBe("session.completed", succeeded[^1].ToJsonString());
        var output = succeeded.Where(e => e["event"]!.GetValue<string>() == "execution.step.output").Select(e => e["payload"]!["data"]!.GetValue<string>());
        string.Concat(output).ShouldEndWith("letters:10\n");
        refused[^1]["event"]!.GetValue<string>().ShouldBe("session.failed", refused[^1].ToJsonString());
        string.Concat(refused.Select(e => e.ToJsonString())).ShouldMention("steps.find.said ... rb-count ... must match");
    }
}
