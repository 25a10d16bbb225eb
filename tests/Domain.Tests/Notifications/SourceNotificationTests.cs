using Cavra.Actors.Domain.Sources;
using Cavra.Actors.Sources;
using static Cavra.Actors.Domain.Tests.Sessions.SessionTestData;

namespace Cavra.Actors.Domain.Tests.Notifications;

public class SourceNotificationTests
{
    [Fact]
    public void AppliedCommit_AfterRejectedCommit_ResolvesTheIncident()
    {
        var source = new RunbookSource { Name = "ops", Url = "https://git.example/ops", Tenant = Demo };
        var commit = new RepositoryCommit(new string('a', 40), "ada", "Fix the runbook", T0);
        var rejected = SourceSyncUpdate.ForFailedSync(source, new("commit_invalid", "bad", T0) { Commit = commit })!;
        SourceSyncUpdate Apply(RunbookSource from) =>
            SourceSyncUpdate.ForAppliedCommit(from, new() { Commit = commit }, new([], null), isRewritten: false, T0);

        Apply(source with { State = rejected.State }).Notifications.ShouldHaveSingleItem().Resolves
            .ShouldBe([rejected.Notifications.Single().EventType]);
        Apply(source).Notifications.ShouldBeEmpty();
    }
}
