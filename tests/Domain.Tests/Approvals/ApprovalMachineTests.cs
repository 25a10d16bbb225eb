using Cavra.Actors.Approvals;
using Cavra.Actors.Domain.Approvals;
using Cavra.Actors.Identity;
using static Cavra.Actors.Domain.Tests.Approvals.ApprovalTestData;
using SessionSource = Cavra.Actors.Sessions.SessionSource;

namespace Cavra.Actors.Domain.Tests.Approvals;

public class ApprovalMachineTests
{
    [Fact]
    public void C03_Vote_SamePersonTwice_IsRefused() =>
        CreateOpenApproval().AfterCommands(CreateVote(Ann)).DecideOn(CreateVote(Ann)).Refusal!.Code.ShouldBe("already_voted");

    [Fact]
    public void C03_Vote_PersonAndOwnServiceAccount_SecondIsRefused()
    {
        var serviceAccount = CreatePerson("svc-ann", "approver", "sre") with { Owner = "ann" };

        CreateOpenApproval().AfterCommands(CreateVote(Ann)).DecideOn(CreateVote(serviceAccount)).Refusal!.Code.ShouldBe("already_voted");
        CreateOpenApproval().AfterCommands(CreateVote(serviceAccount)).DecideOn(CreateVote(Ann)).Refusal!.Code.ShouldBe("already_voted");
    }

    [Fact]
    public void C03_Vote_ByRequesterOrOwnServiceAccount_IsRefused()
    {
        CreateOpenApproval().DecideOn(CreateVote(Requester)).Refusal!.Code.ShouldBe("self_approval");
        CreateOpenApproval().DecideOn(CreateVote(CreatePerson("svc", "approver", "sre") with { Owner = "olga" })).Refusal!.Code.ShouldBe("self_approval");
    }

    [Fact]
    public void C03_Vote_RequestedByServiceAccount_RefusesOwnerAndRelatedAccounts()
    {
        var task = ((Approval?)null).AfterCommands(
            new ApprovalCommand.Open(CreateApprovalRequest() with { RequestedBy = "svc-olga", RequestedByOwner = "olga" }, T0)
        );

        task.DecideOn(CreateVote(Requester)).Refusal!.Code.ShouldBe("self_approval");
        task.DecideOn(CreateVote(CreatePerson("svc-olga", "approver", "sre"))).Refusal!.Code.ShouldBe("self_approval");
        task.DecideOn(CreateVote(CreatePerson("svc-2", "approver", "sre") with { Owner = "olga" })).Refusal!.Code.ShouldBe("self_approval");
        task.DecideOn(CreateVote(CreatePerson("svc-3", "approver", "sre") with { Owner = "svc-olga" })).Refusal!.Code.ShouldBe("self_approval");
        task.DecideOn(CreateVote(Ann)).Refusal.ShouldBeNull();
    }

    [Theory]
    [InlineData(SessionSource.Account)]
    [InlineData(SessionSource.Agent)]
    public void C03_Vote_ServiceAccountWithEveryRole_IsRefused(SessionSource source)
    {
        var account = CreatePerson("account:ci", "approver", "sre", "admin") with { Source = source, Owner = "ann" };

        CreateOpenApproval().DecideOn(CreateVote(account)).Refusal!.Code.ShouldBe("person_required");
        CreateOpenApproval().DecideOn(new ApprovalCommand.Vote(CreateBreakGlassBallot(account), T0)).Refusal!.Code.ShouldBe("person_required");
        // The same applies to an account or AI agent that is signed in under a person's own name.
        CreateOpenApproval().DecideOn(CreateVote(Ann with { Source = source })).Refusal!.Code.ShouldBe("person_required");
    }

    [Fact]
    public void Tick_NearSlaDeadline_RemindsOnce()
    {
        var task = CreateOpenApproval();
        var due = Deadline.AddMinutes(-2);
        task.DecideOn(new ApprovalCommand.Tick(due.AddMilliseconds(-1))).Events.ShouldBeEmpty();
        task.DecideOn(new ApprovalCommand.Tick(due)).Events.ShouldHaveSingleItem().ShouldBeOfType<ApprovalEvent.Reminded>();
        var reminded = task.AfterCommands(new ApprovalCommand.Tick(due))!;
        reminded.State.ShouldBe(ApprovalState.Notified);
        reminded.DecideOn(new ApprovalCommand.Tick(due.AddSeconds(1))).Events.ShouldBeEmpty();
        reminded.DecideOn(new ApprovalCommand.Tick(Deadline)).Events.ShouldHaveSingleItem().ShouldBeOfType<ApprovalEvent.Expired>();
        ApprovalProjection.BuildOutboxRows(reminded, [new ApprovalEvent.Reminded(due)]).ShouldHaveSingleItem().EventType.ShouldBe("approval.reminder");
    }

    [Fact]
    public void C03_Vote_TwoDifferentPeople_Approves()
    {
        var task = CreateOpenApproval().AfterCommands(CreateVote(Ann))!;
        task.State.ShouldBe(ApprovalState.Notified);

        task.AfterCommands(CreateVote(Bob))!.State.ShouldBe(ApprovalState.Approved);
    }

    [Fact]
    public void C04_Vote_AtDeadlineBeforeTimerFires_ExpiresAndNamesSuccessor()
    {
        var decision = CreateOpenApproval().DecideOn(new ApprovalCommand.Vote(CreateBallot(Ann), Deadline));

        decision.Refusal!.Code.ShouldBe("approval_expired");
        decision.Refusal.Extra["successor"].ShouldBe("appr-7-2");
        decision.Events.ShouldHaveSingleItem().ShouldBeOfType<ApprovalEvent.Expired>().Reason.ShouldBe("sla");
    }

    [Fact]
    public void C12_Vote_RoleLostAfterNotification_IsRefused() =>
        CreateOpenApproval().DecideOn(CreateVote(CreatePerson("ann", "viewer"))).Refusal!.Code.ShouldBe("not_eligible");

    [Fact]
    public void C12_Vote_ClaimedRoleNotInToken_IsRefused() =>
        CreateOpenApproval().DecideOn(new ApprovalCommand.Vote(CreateBallot(Ann, role: "dba"), T0)).Refusal!.Code.ShouldBe("role_not_held");

    [Fact]
    public void A08_Vote_AfterRejection_RefusalNamesDeciderAndTime()
    {
        var task = CreateOpenApproval("1 of sre").AfterCommands(new ApprovalCommand.Vote(CreateBallot(Ann, approved: false), T0.AddSeconds(1)));
        var late = task.DecideOn(new ApprovalCommand.Vote(CreateBallot(Bob), T0.AddSeconds(2)));

        late.Events.ShouldBeEmpty();
        late.Refusal!.Code.ShouldBe("already_decided");
        late.Refusal.Extra["decided_by"].ShouldBe("ann");
        late.Refusal.Extra["decided_at"].ShouldBe("2025-11-08T13:00:01.000Z");
    }

    [Fact]
    public void Vote_DoesNotAdvanceQuorum_IsNotEligible()
    {
        var task = CreateOpenApproval("1 of sre and 1 of dba").AfterCommands(CreateVote(Ann));

        task.DecideOn(CreateVote(Bob)).Refusal!.Code.ShouldBe("not_eligible");
        task.AfterCommands(CreateVote(CreatePerson("dora", "approver", "dba")))!.State.ShouldBe(ApprovalState.Approved);
    }

    [Fact]
    public void Vote_OneEligibleRejection_RejectsRegardlessOfQuorum() =>
        CreateOpenApproval().AfterCommands(new ApprovalCommand.Vote(CreateBallot(Ann, approved: false), T0))!.State.ShouldBe(ApprovalState.Rejected);

    [Fact]
    public void Vote_FromAnotherTenant_ReturnsNotFound() =>
        CreateOpenApproval().DecideOn(CreateVote(Ann with { Tenant = new TenantId("other") })).Refusal!.Code.ShouldBe("not_found");

    [Fact]
    public void BuildOutboxRows_OpenedApproval_OmitsCommandText()
    {
        var task = CreateOpenApproval();
        var row = ApprovalProjection.BuildOutboxRows(task, [new ApprovalEvent.Opened(task.Request)]).ShouldHaveSingleItem();

        row.EventType.ShouldBe("approval.requested");
        row.PayloadJson.ShouldContain("appr-7-1");
        row.PayloadJson.ShouldNotContain("secret-name");
    }

    private static ApprovalCommand.Vote CreateVote(Actor actor) => new(CreateBallot(actor), T0.AddSeconds(1));
}
