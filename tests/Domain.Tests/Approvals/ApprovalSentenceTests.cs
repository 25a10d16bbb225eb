using Cavra.Actors.Approvals;
using Cavra.Actors.Domain.Approvals;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Domain.Tests.Approvals.ApprovalTestData;

namespace Cavra.Actors.Domain.Tests.Approvals;

public sealed class ApprovalSentenceTests
{
    private static readonly ApprovalStep Step = new() { StepNumber = 2, Name = "a", Credentials = [], Writable = [], Network = [], Targets = [] };

    [Theory]
    [InlineData(SessionSource.Person, "olga", "olga", "olga")]
    [InlineData(SessionSource.Schedule, "schedule:nightly", "nightly", "The schedule nightly")]
    [InlineData(SessionSource.Schedule, "olga", "nightly", "olga")]
    [InlineData(SessionSource.Hook, "hook:alerts", "alerts", "The webhook alerts")]
    [InlineData(SessionSource.Account, "account:ci", "account:ci", "The service account ci")]
    [InlineData(SessionSource.Agent, "olga", "helper", "The AI agent helper for olga")]
    public void Format_AnyRequester_SaysWhoWhatWhereAndWhy(SessionSource source, string subject, string name, string expected)
    {
        var request = CreateApprovalRequest() with
        {
            RequestedBy = subject,
            Origin = new(source, name, "disk full"),
            Steps = [Step with { Hosts = ["web-1"] }, Step with { Hosts = ["web-1"] }],
        };

        ApprovalSentenceFormatter.Format(request).ShouldBe($"{expected} wants to run A runbook on web-1 in prod: “disk full”");
    }

    [Fact]
    public void Format_AdHocCommand_NamesPlacesButNotTheCommand()
    {
        var request = CreateApprovalRequest() with
        {
            RunbookId = "command",
            Title = "rm secret-name",
            Steps = [Step with { Hosts = ["web-1", "web-2"] }, Step with { Fields = [new("database", "shop (db.example)")] }],
        };

        ApprovalSentenceFormatter.Format(request).ShouldBe("olga wants to run 1 command on 2 hosts and database shop in prod.");
    }
}
