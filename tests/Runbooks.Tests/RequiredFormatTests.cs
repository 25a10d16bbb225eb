using Cavra.Actors.Operations;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Model;

namespace Cavra.Actors.Runbooks.Tests;

public sealed class RequiredFormatTests
{
    [Fact]
    public void Load_OnCallQuorum_NamesTheStep()
    {
        var result = RunbookLoader.Load("""
            runbook_id: rb-list
            title: List
            steps:
              - {name: First, command: [ls]}
              - {name: Second, command: [ls], approval: {quorum: "1 of on-call(primary)"}}
            """);

        result.Problems.ShouldBeEmpty();
        result.RequiredFormat.ShouldBe(new FormatLevelRequirement(FormatLevel.Fourth, "steps[1].approval.quorum"));
    }
}
