namespace Cavra.Actors.Simulation.Model;

/// <summary>
/// The model must accept the histories that the contract describes. Otherwise, the violations that it reports would be meaningless.
/// </summary>
public class ModelValidHistoryTests
{
    [Fact]
    public void Model_SingleStepCompletes_ReportsNoViolations() =>
        new ModelHistoryBuilder(ModelHistoryBuilder.CreatePlan(1)).AdvanceToFirstCommand().RespondToCommand(null)
        .SendWorkerReport("result", "asg-1-1/1/1", "good 0").StartStep().CompleteStep().AddStateTransition("session.completed", "executing", "completed").CommitEvents()
        .Violations.ShouldBeEmpty();

    [Fact]
    public void Model_GateApprovedByOtherUser_ReportsNoViolations() =>
        new ModelHistoryBuilder(ModelHistoryBuilder.CreateGatedPlan(1)).AdvanceToFirstGate()
        .StoreApprovalTask(new ModelHistoryBuilder(ModelHistoryBuilder.CreateGatedPlan(1)).CreateApprovalTask())
        .SendCommand("vote", "anna", c => c with { Step = 1, Approved = true })
        .StoreApprovalTask(new ModelHistoryBuilder(ModelHistoryBuilder.CreateGatedPlan(1)).CreateApprovalTask("approved", ModelHistoryBuilder.CreateApprovalVote("anna"))).RespondToCommand(null)
        .AddEvent("approval.notified", new { approval_id = "appr-1-1", step_numbers = new[] { 1 }, digest = "g1.1" }, 1)
        .AddVoteEvent("anna").AddApprovalResolvedEvent("anna").AddPolicyDecision(1, "executing", approvals: ["appr-1-1"]).CommitEvents()
        .Violations.ShouldBeEmpty();

    [Fact]
    public void Model_FailureRolledBackInReverseOrder_ReportsNoViolations()
    {
        var history = new ModelHistoryBuilder(ModelHistoryBuilder.CreatePlanWithRollbacks(2))
            .AdvanceToFirstCommand()
            .SendWorkerReport("result", "asg-1-1/1/1", "good 0")
            .StartStep()
            .CompleteStep()
            .AddPolicyDecision(2, "executing")
            .CommitEvents()
            .SendWorkerReport("result", "asg-1-1/2/1", "bad 1")
            .StartStep(2)
            .FailStep(2)
            .StartRollback(2, [2, 1])
            .CommitEvents()
            .SendWorkerReport("result", "asg-1-1/2/1/rollback", "good 0")
            .CompleteRollback(2)
            .StartRollback(1, [1], from: null)
            .CommitEvents()
            .SendWorkerReport("result", "asg-1-1/1/1/rollback", "good 0")
            .CompleteRollback(1)
            .AddStateTransition("session.failed", "rollback", "failed", "rolled_back")
            .CommitEvents();

        history.Violations.ShouldBeEmpty();
    }

    [Fact]
    public void Model_CancelDuringStep_ReportsNoViolations() =>
        new ModelHistoryBuilder(ModelHistoryBuilder.CreatePlan(1)).AdvanceToFirstCommand().RespondToCommand(null).SendCommand("cancel")
        .AddEvent("execution.step.failed", new { attempt = 1, outcome = "unknown", reason = "cancelled" }, 1, "olga")
        .AddStateTransition("session.cancelled", "executing", "cancelled", "cancelled_by_operator", actor: "olga", detail: "why").CommitEvents().RespondToCommand(null)
        .SendCommand("cancel").RespondToCommand("already_ended").SendCommand("vote", "anna", c => c with { Step = 1 }).RespondToCommand("not_awaiting_approval")
        .Violations.ShouldBeEmpty();
}
