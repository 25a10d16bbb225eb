using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Operations;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;

namespace Cavra.Actors.Domain.Tests.Sessions;

public sealed class ScriptFormatRulesTests
{
    [Fact]
    public void CommandAndRollback_SentByThisFormat_AreNotFromBeforeAnUpgrade()
    {
        var scenario = StartRun(usesCertificate: true);
        ScriptFormatRules.FindTimeLeftAfterUpgrade(scenario.Current, T0).ShouldBeNull();

        scenario.SucceedStep().FailStep();

        scenario.Current.Run!.Key.IsRollback.ShouldBeTrue();
        ScriptFormatRules.FindTimeLeftAfterUpgrade(scenario.Current, T0).ShouldBeNull();
    }

    [Theory]
    [InlineData(null)]
    [InlineData(FormatLevel.Newest - 1)]
    public void Command_SentByAnotherFormat_HasTheTimeUntilItsDeadline(int? format)
    {
        var scenario = StartRun(usesCertificate: true);
        var sent = scenario.GetLastEvent<PolicyDecided>() with { ScriptFormat = format };

        var session = SessionFold.ApplyEvent(scenario.Current, sent);

        ScriptFormatRules.FindTimeLeftAfterUpgrade(session, sent.ResultBy!.Value.AddSeconds(-7)).ShouldBe(TimeSpan.FromSeconds(7));
    }

    [Fact]
    public void Inspection_HasNoFormat_ButIsNeverFromBeforeAnUpgrade()
    {
        var session = StartRun(usesCertificate: true).Current;
        var inspection = session.Run! with { Key = session.Run.Key with { Attempt = UnnumberedPreview.FirstAttempt }, ScriptFormat = null };

        ScriptFormatRules.FindTimeLeftAfterUpgrade(session with { Run = inspection }, T0).ShouldBeNull();
    }

    [Fact]
    public void Command_WithoutCertificates_RecordsNoFormat()
    {
        var scenario = StartRun(usesCertificate: false);

        scenario.GetLastEvent<PolicyDecided>().ScriptFormat.ShouldBeNull();
        ScriptFormatRules.FindTimeLeftAfterUpgrade(scenario.Current, T0).ShouldBeNull();
    }

    private static SessionScenario StartRun(bool usesCertificate)
    {
        PlannedHost host = new() { Name = "web", Address = "a", User = "deploy", KeyCredential = "", HostKeys = [], Certificate = usesCertificate };
        var plan = Steps(2, step => WithRollback(step) with { Connector = "ssh", Hosts = [host] });
        return new SessionScenario(plan).AssignWorker();
    }
}
