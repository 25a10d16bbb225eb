using System.Text.Json.Nodes;

namespace Cavra.Actors.SystemTests.Sessions;

/// <summary>Tests a runbook that calls another runbook with <c>use</c>, on a real worker.</summary>
[Collection(UsualCollection.Name)]
public sealed class UsedRunbookTests(UsualInstallation usual)
{
    private const string Hostile = "it's \"quoted\" $(id) `id` ${HOME} ; exit 9 #\n{{inputs.other}} \\\n'\"'\"' & last";

    // A literal in a runbook may contain another tool's template syntax, but Cavra would expand its own, so replace that part.
    private static readonly string Written = Hostile.Replace("inputs.other", ".Other", StringComparison.Ordinal);

    [Fact]
    public async Task ValuesGivenToAUsedRunbook_FullOfQuotesAndCommands_StayText()
    {
        var client = usual.Client;
        await client.Put("rb-says", """
            runbook_id: rb-says
            title: Says what it is given
            inputs: [{name: text, required: true}, {name: mark, required: true}]
            steps:
              - name: Say
                shell: true
                command: printf '%s|' {{inputs.text}} "{{inputs.mark}}"
                confidence_score: 0.99
            """);
        await client.Put("rb-uses", $$$"""
            runbook_id: rb-uses
            title: Uses it twice
            inputs: [{name: words, required: true}, {name: again, type: boolean, default: true}]
            steps:
              - {name: First, use: rb-says, with: {text: "{{inputs.words}}", mark: {{{JsonValue.Create(Written).ToJsonString()}}}}}
              - {name: Second, use: rb-says, with: {text: "a{{inputs.words}}", mark: b}, when: inputs.again}
              - {name: Never, use: rb-says, with: {text: c, mark: c}, when: "!inputs.again"}
            """);

        var session = await client.Start("USE-1", "rb-uses", "dev-flex", new() { ["words"] = Hostile });
        var events = await client.FollowToEnd(session);

        events[^1]["event"]!.GetValue<string>().ShouldBe("session.completed");
        var said = events.Where(e => e["event"]!.GetValue<string>() == "execution.step.output").Select(e => e["payload"]!["data"]!.GetValue<string>());
        string.Concat(said).ShouldBe($"{Hostile}|{Written}|a{Hostile}|b|");
    }

    [Fact]
    public async Task ValuesThatStepsFind_GoIntoAUsedRunbookAndComeBack()
    {
        var client = usual.Client;
        await client.Put("rb-count", """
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
        await client.Put("rb-finds", """
            runbook_id: rb-finds
            title: Finds a text and has it counted
            inputs: [{name: say, required: true}]
            steps:
              - {name: Find, id: find, command: [/bin/echo, "{{inputs.say}}"], outputs: [{name: said}], confidence_score: 0.99}
              - {name: Count it, id: counted, use: rb-count, with: {text: "{{steps.find.said}}"}}
              - {name: Count again, use: rb-count, with: {text: "abc", enough: "{{steps.counted.letters}}"}, when: int(steps.counted.letters) < 3}
              - {name: Tell, command: [/bin/echo, "letters:{{steps.counted.letters}}"], confidence_score: 0.99}
            """);

        var good = await client.FollowToEnd(await client.Start("USE-2", "rb-finds", "dev-flex", new() { ["say"] = "it's $(id)" }));
        var refused = await client.FollowToEnd(await client.Start("USE-3", "rb-finds", "dev-flex", new() { ["say"] = "no!" }));

        good[^1]["event"]!.GetValue<string>().ShouldBe("session.completed", good[^1].ToJsonString());
        var said = good.Where(e => e["event"]!.GetValue<string>() == "execution.step.output").Select(e => e["payload"]!["data"]!.GetValue<string>());
        string.Concat(said).ShouldEndWith("letters:10\n");
        refused[^1]["event"]!.GetValue<string>().ShouldBe("session.failed", refused[^1].ToJsonString());
        string.Concat(refused.Select(e => e.ToJsonString())).ShouldContain("steps.find.said is used as text of rb-count, which must match");
    }
}
