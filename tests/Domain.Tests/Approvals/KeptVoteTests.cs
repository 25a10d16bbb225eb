using Cavra.Actors.Approvals;
using Cavra.Actors.Domain.Approvals;
using static Cavra.Actors.Domain.Tests.Approvals.ApprovalTestData;

namespace Cavra.Actors.Domain.Tests.Approvals;

/// <summary>Tests which votes count for the request that replaces an expired one.</summary>
public sealed class KeptVoteTests
{
    private static readonly Approval Voted = CreateOpenApproval().AfterCommands(new ApprovalCommand.Vote(CreateBallot(Bob), T0))!;
    private static readonly Approval Expired = Voted.AfterCommands(new ApprovalCommand.Tick(Deadline))!;

    [Fact]
    public void C03_RecentVote_Renewal_CountsOnce()
    {
        var renewed = Renew(Expired, Deadline);

        renewed.DecideOn(new ApprovalCommand.Vote(CreateBallot(Bob), Deadline)).Refusal!.Code.ShouldBe("already_voted");
        renewed.AfterCommands(new ApprovalCommand.Vote(CreateBallot(Ann), Deadline))!.State.ShouldBe(ApprovalState.Approved);
    }

    [Theory]
    [InlineData(1800, 1)]
    [InlineData(1801, 0)]
    public void KeptVote_SecondRenewal_AgesFromWhenItWasCast(int seconds, int expectedVotes)
    {
        var now = T0.AddSeconds(seconds);
        var expiredAgain = Renew(Expired, Deadline).AfterCommands(new ApprovalCommand.Tick(now))!;

        Renew(expiredAgain, now).Votes.Length.ShouldBe(expectedVotes);
    }

    [Fact]
    public void C02_ChangedOrVoidedRequest_Renewal_KeepsNoVote()
    {
        Renew(Expired, Deadline, CreateApprovalRequest() with { Digest = "d2" }).Votes.ShouldBeEmpty();
        Renew(Expired, Deadline, CreateApprovalRequest("1 of sre")).Votes.ShouldBeEmpty();
        Renew(Voted.AfterCommands(new ApprovalCommand.Void("paused", T0))!, Deadline).Votes.ShouldBeEmpty();
    }

    private static Approval Renew(Approval expired, DateTimeOffset now, ApprovalRequest? request = null)
    {
        var renewal = (request ?? expired.Request) with { RequestedAt = now, ExpiresAt = now.AddMinutes(20), EscalatedFrom = expired.Id };
        return ((Approval?)null).AfterCommands(new ApprovalCommand.Open(renewal, now, expired))!;
    }
}
