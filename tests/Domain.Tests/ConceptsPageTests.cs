using System.Text.RegularExpressions;
using Cavra.Actors.Approvals;
using Cavra.Actors.BreakGlass;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Documents;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Domain.Tests;

/// <summary>Checks that each state diagram in the documentation shows exactly the states of its state machine.</summary>
public sealed partial class ConceptsPageTests
{
    [Theory]
    [InlineData("docs/concepts.md", "Run states", typeof(SessionState))]
    [InlineData("docs/internals/architecture.md", "Worker states", typeof(WorkerState))]
    [InlineData("docs/internals/architecture.md", "Approval states", typeof(ApprovalState))]
    [InlineData("docs/internals/architecture.md", "Break-glass states", typeof(BreakGlassState))]
    public void StateDiagram_EachStateMachine_MatchesEnumValues(string path, string title, Type states)
    {
        var page = File.ReadAllText(Path.Combine(GeneratedDocument.Root, path));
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
