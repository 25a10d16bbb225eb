using Cavra.Actors.Approvals;
using Cavra.Actors.Domain.Approvals;
using Cavra.Actors.Identity;
using static Cavra.Actors.Grains.Approvals.ApprovalGiven;
using SessionSource = Cavra.Actors.Sessions.SessionSource;

namespace Cavra.Actors.Grains.Approvals;

public class ApprovalRulesTests
{
    [Fact]
    public void C03_TwoKeys_SamePersonTwice_Refused() =>
        Open().After(Vote(Ann)).Decide(Vote(Ann)).Refusal!.Code.ShouldBe("already_voted");

    [Fact]
    public void C03_TwoKeys_PersonAndOwnServiceAccount_Refused()
    {
        var robot = Person("svc-ann", "approver", "sre") with { Owner = "ann" };

        Open().After(Vote(Ann)).Decide(Vote(robot)).Refusal!.Code.ShouldBe("already_voted");
        Open().After(Vote(robot)).Decide(Vote(Ann)).Refusal!.Code.ShouldBe("already_voted");
    }

    [Fact]
    public void C03_RequesterOrHerServiceAccountApproves_Refused()
    {
        Open().Decide(Vote(Requester)).Refusal!.Code.ShouldBe("self_approval");
        Open().Decide(Vote(Person("svc", "approver", "sre") with { Owner = "olga" })).Refusal!.Code.ShouldBe("self_approval");
    }

    [Fact]
    public void C03_ServiceAccountAsked_ItsOwnerAndTheOwnersOtherAccountsMayNotDecide()
    {
        var task = ((Approval?)null).After(
            new ApprovalCommand.Open(Request() with { RequestedBy = "svc-olga", RequestedByOwner = "olga" }, T0)
        );

        task.Decide(Vote(Requester)).Refusal!.Code.ShouldBe("self_approval");
        task.Decide(Vote(Person("svc-olga", "approver", "sre"))).Refusal!.Code.ShouldBe("self_approval");
        task.Decide(Vote(Person("svc-2", "approver", "sre") with { Owner = "olga" })).Refusal!.Code.ShouldBe("self_approval");
        task.Decide(Vote(Person("svc-3", "approver", "sre") with { Owner = "svc-olga" })).Refusal!.Code.ShouldBe("self_approval");
        task.Decide(Vote(Ann)).Refusal.ShouldBeNull();
    }

    [Theory]
    [InlineData(SessionSource.Account)]
    [InlineData(SessionSource.Agent)]
    public void C03_ServiceAccountWithEveryRole_DecidesNothing(SessionSource source)
    {
        var account = Person("account:ci", "approver", "sre", "admin") with { Source = source, Owner = "ann" };

        Open().Decide(Vote(account)).Refusal!.Code.ShouldBe("person_required");
        Open().Decide(new ApprovalCommand.Vote(Glass(account), T0)).Refusal!.Code.ShouldBe("person_required");
        // The same applies to an account or AI agent that is signed in under a person's own name.
        Open().Decide(Vote(Ann with { Source = source })).Refusal!.Code.ShouldBe("person_required");
    }

    [Fact]
    public void SlaNearItsEnd_PeopleAreRemindedOnce()
    {
        var task = Open();
        var due = Deadline.AddMinutes(-2);
        task.Decide(new ApprovalCommand.Tick(due.AddMilliseconds(-1))).Events.ShouldBeEmpty();
        task.Decide(new ApprovalCommand.Tick(due)).Events.ShouldHaveSingleItem().ShouldBeOfType<ApprovalEvent.Reminded>();
        var reminded = task.After(new ApprovalCommand.Tick(due))!;
        reminded.State.ShouldBe(ApprovalState.Notified);
        reminded.Decide(new ApprovalCommand.Tick(due.AddSeconds(1))).Events.ShouldBeEmpty();
        reminded.Decide(new ApprovalCommand.Tick(Deadline)).Events.ShouldHaveSingleItem().ShouldBeOfType<ApprovalEvent.Expired>();
        ApprovalProjection.BuildOutboxRows(reminded, [new ApprovalEvent.Reminded(due)]).ShouldHaveSingleItem().EventType.ShouldBe("approval.reminder");
    }

    [Fact]
    public void C03_TwoPeople_Approved()
    {
        var task = Open().After(Vote(Ann))!;
        task.State.ShouldBe(ApprovalState.Notified);

        task.After(Vote(Bob))!.State.ShouldBe(ApprovalState.Approved);
    }

    [Fact]
    public void C04_VoteAtTheDeadlineBeforeAnyTimer_ExpiredWithSuccessor()
    {
        var decision = Open().Decide(new ApprovalCommand.Vote(Ballot(Ann), Deadline));

        decision.Refusal!.Code.ShouldBe("approval_expired");
        decision.Refusal.Extra["successor"].ShouldBe("appr-7-2");
        decision.Events.ShouldHaveSingleItem().ShouldBeOfType<ApprovalEvent.Expired>().Reason.ShouldBe("sla");
    }

    [Fact]
    public void C12_RoleLostSinceNotified_RefusedAtDecisionTime() =>
        Open().Decide(Vote(Person("ann", "viewer"))).Refusal!.Code.ShouldBe("not_eligible");

    [Fact]
    public void C12_ClaimedRoleNotInTheToken_Refused() =>
        Open().Decide(new ApprovalCommand.Vote(Ballot(Ann, role: "dba"), T0)).Refusal!.Code.ShouldBe("role_not_held");

    [Fact]
    public void A08_ApproveAgainstReject_OneAnswerTheOtherNamesWhoAndWhen()
    {
        var task = Open("1 of sre").After(new ApprovalCommand.Vote(Ballot(Ann, approved: false), T0.AddSeconds(1)));
        var late = task.Decide(new ApprovalCommand.Vote(Ballot(Bob), T0.AddSeconds(2)));

        late.Events.ShouldBeEmpty();
        late.Refusal!.Code.ShouldBe("already_decided");
        late.Refusal.Extra["decided_by"].ShouldBe("ann");
        late.Refusal.Extra["decided_at"].ShouldBe("2025-11-08T13:00:01.000Z");
    }

    [Fact]
    public void VoteThatBringsTheQuorumNoNearer_NotEligible()
    {
        var task = Open("1 of sre and 1 of dba").After(Vote(Ann));

        task.Decide(Vote(Bob)).Refusal!.Code.ShouldBe("not_eligible");
        task.After(Vote(Person("dora", "approver", "dba")))!.State.ShouldBe(ApprovalState.Approved);
    }

    [Fact]
    public void OneEligibleVoteAgainst_RejectsWhateverTheQuorum() =>
        Open().After(new ApprovalCommand.Vote(Ballot(Ann, approved: false), T0))!.State.ShouldBe(ApprovalState.Rejected);

    [Fact]
    public void VoteOfAnotherTenant_IsAsIfThereWereNoTask() =>
        Open().Decide(Vote(Ann with { Tenant = new TenantId("other") })).Refusal!.Code.ShouldBe("not_found");

    [Fact]
    public void OpenedTask_Notification_HoldsNoCommand()
    {
        var task = Open();
        var row = ApprovalProjection.BuildOutboxRows(task, [new ApprovalEvent.Opened(task.Request)]).ShouldHaveSingleItem();

        row.EventType.ShouldBe("approval.requested");
        row.PayloadJson.ShouldContain("appr-7-1");
        row.PayloadJson.ShouldNotContain("secret-name");
    }

    private static ApprovalCommand.Vote Vote(Actor actor) => new(Ballot(actor), T0.AddSeconds(1));
}
