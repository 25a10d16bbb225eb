using Cavra.Actors.Domain.Hooks.Rules;
using Cavra.Actors.Hooks;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Tests;

namespace Cavra.Actors.Domain.Tests.Hooks;

/// <summary>Patterns that are valid only inside the group that anchors them.</summary>
public sealed class UnbalancedPatternTests
{
    private const string Pattern = "a)|(?:b";

    [Fact]
    public void Runbook_UnbalancedPattern_IsRejectedUnlessStored()
    {
        var runbook = RunbookSamples.LoadValid("""
            runbook_id: rb-list
            title: List
            inputs: [{name: region, pattern: PATTERN}]
            steps: [{name: List, command: [ls]}]
            """);
        var json = CanonicalRunbookSerializer.ToJson(runbook).Replace("PATTERN", Pattern, StringComparison.Ordinal);

        RunbookLoader.Load(json).Problems.ShouldHaveSingleItem().Path.ShouldBe("inputs[0].pattern");
        RunbookLoader.LoadStored(json).Problems.ShouldBeEmpty();
    }

    [Fact]
    public void Hook_UnbalancedPattern_IsRejected()
    {
        var rule = new HookRule { Name = "disk", Ticket = "INC-1", When = [new("/summary") { Pattern = Pattern }] };

        HookRouter.GetValidationErrors([rule]).ShouldHaveSingleItem().Field.ShouldBe("rules[0].when[0].pattern");
    }
}
