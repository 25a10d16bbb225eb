using System.Text.RegularExpressions;
using Cavra.Actors.Approvals;
using Cavra.Actors.BreakGlass;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Documents;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Grains;

/// <summary>Checks that each state diagram in docs/concepts.md shows exactly the states of its state machine.</summary>
public sealed partial class ConceptsPageTests
{
    [Theory]
    [InlineData("Run states", typeof(SessionState))]
    [InlineData("Worker states", typeof(WorkerState))]
    [InlineData("Approval states", typeof(ApprovalState))]
    [InlineData("Break-glass states", typeof(BreakGlassState))]
    public void StateDiagram_EachStateMachine_MatchesEnumValues(string title, Type states)
    {
        var page = File.ReadAllText(Path.Combine(GeneratedDocument.Root, "docs/concepts.md"));
        var diagram = page.Split($"## {title}\n")[1].Split("```")[1];
        var diagramStates = TransitionRegex()
            .Matches(diagram)
            .SelectMany(m => new[] { m.Groups["from"].Value, m.Groups["to"].Value })
            .Distinct()
            .Where(s => s != "[*]");
        diagramStates.Order(StringComparer.Ordinal).ShouldBe(Enum.GetNames(states).Select(ToSnakeCase).Order(StringComparer.Ordinal));
    }

    private static string ToSnakeCase(string name) => System.Text.Json.JsonNamingPolicy.SnakeCaseLower.ConvertName(name);

    [GeneratedRegex(@"(?<from>\S+) --> (?<to>\w+|\[\*\])", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1000)]
    private static partial Regex TransitionRegex();
}
