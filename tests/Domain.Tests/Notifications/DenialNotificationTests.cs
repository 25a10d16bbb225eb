using Cavra.Actors.Domain.Sessions.Views;
using Cavra.Actors.Domain.Tests.Sessions;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Tests.Notifications;

/// <summary>Tests that a run that the check before a step stops is announced with its cause, but without its command.</summary>
public class DenialNotificationTests
{
    private const string Change = "{name: 'Web: mark', hosts: web-1, command: [touch, /tmp/a], critical: true, rollback: {command: [rm, /tmp/a]}";

    [Theory]
    [InlineData("pause", "session.paused")]
    [InlineData("fail", "session.failed")]
    public void HostMoved_WhileWaiting_NamesTheHost(string onFailure, string eventType)
    {
        var run = new CompiledRun([$"{Change}, on_failure: {onFailure}}}"]);

        run.EditHost("web-1", host => host with { Environment = TargetEnvironment.Prod }).Scenario.CastVote(approved: true);

        GetDetail(run, eventType).ShouldMatch(@"\(Web: mark\) was not started.*host web-1 moved from dev to prod\. Start a new run");
    }

    [Fact]
    public void Freeze_WhileWaiting_KeepsTheAdminsReason()
    {
        var run = new CompiledRun([Change + "}"]);

        run.SetPolicy("requirements: [{id: freeze, when: environment == 'dev', deny: 'Freeze: sales week'}]").Scenario.CastVote(approved: true);

        GetDetail(run, "session.paused").ShouldMatch("Freeze: sales week.*Try again when the policy allows it");
    }

    [Fact]
    public void CommandDenied_WhileWaiting_OmitsTheCommand()
    {
        var run = new CompiledRun([Change + "}"]);

        run.SetPolicy("", "{id: no-touch, effect: deny, reason: No touch /tmp/a., programs: [touch]}").Scenario.CastVote(approved: true);

        GetDetail(run, "session.paused").ShouldMention("step 1 (Web: mark) ... not started ... policy changed");
    }

    private static string GetDetail(CompiledRun run, string eventType)
    {
        var row = SessionNotificationBuilder.BuildOutboxRows(null, run.Scenario.Current, run.Scenario.Events, [])
            .Single(r => r.EventType == eventType);
        return JsonElement.Parse(row.PayloadJson).GetProperty("detail").GetString()!;
    }
}
