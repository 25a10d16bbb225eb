namespace Cavra.Actors.Simulation.Model;

/// <summary>Creates common prefixes of invalid histories, and some complete invalid histories.</summary>
internal static class InvalidHistoryFactory
{
    internal static ModelHistoryBuilder CreateSingleStepHistory() => new(ModelHistoryBuilder.CreatePlan(1));

    internal static ModelHistoryBuilder CreateGatedHistory(string quorum = "1 of approver") => new(ModelHistoryBuilder.CreateGatedPlan(1, quorum));

    internal static ModelHistoryBuilder CreateAfterPreflight() =>
        CreateSingleStepHistory().CreateSession().AssignWorker().CommitEvents().SendWorkerReport("preflight", "asg-1-1", "yes");

    internal static ModelHistoryBuilder CreateAfterAssignment() => CreateSingleStepHistory().CreateSession().AssignWorker().CommitEvents();

    internal static ModelHistoryBuilder CreateAwaitingApproval(string quorum = "1 of approver") =>
        CreateGatedHistory(quorum).AdvanceToFirstGate().StoreApprovalTask(CreateGatedHistory(quorum).CreateApprovalTask());

    internal static ModelHistoryBuilder FailFirstStep(ModelHistoryBuilder history) =>
        history.AdvanceToFirstCommand().SendWorkerReport("result", "asg-1-1/1/1", "bad 1").StartStep().FailStep();

    internal static ModelHistoryBuilder CreatePausedSession() =>
        CreateSingleStepHistory().CreateSession().CommitEvents().RespondToCommand(null).SendCommand("pause").AddStateTransition("session.paused", "queued", "paused", actor: "olga", detail: "why").CommitEvents();

    internal static ModelHistoryBuilder CreateCancelledSession(string? refusalCode = null) =>
        CreateSingleStepHistory()
            .CreateSession()
            .CommitEvents()
            .RespondToCommand(null)
            .SendCommand("cancel")
            .AddStateTransition("session.cancelled", "queued", "cancelled", "cancelled_by_operator", actor: "olga", detail: "why")
            .CommitEvents()
            .RespondToCommand(refusalCode);

    internal static ModelHistoryBuilder CreateSecondSessionForTicket()
    {
        var history = CreateSingleStepHistory().CreateSession().CommitEvents();
        history.Model.TrackRequest(new("create", "olga", 2) { Ticket = "INC-1" }, history.Plan);
        history.Model.CheckCommit(
            2,
            [
                new(
                    1,
                    "session.created",
                    null,
                    System.Text.Json.JsonSerializer.SerializeToElement(
                        new
                        {
                            ticket_id = "INC-1",
                            requested_by = "olga",
                            step_count = 1,
                        }
                    ),
                    "olga",
                    history.Now
                ),
            ]
        );
        return history;
    }

    internal static ModelHistoryBuilder CreateAfterWorkerRefusals(int refusalCount)
    {
        var history = CreateSingleStepHistory().CreateSession().AssignWorker().CommitEvents();
        double[] backoffSeconds = [5, 15, 45];
        for (var n = 1; n <= refusalCount; n++)
        {
            history.SendWorkerReport("ack", $"asg-1-{n}", "no").FailAssignment("refused", n).CommitEvents();
            if (n < refusalCount) history.AdvanceSeconds(backoffSeconds[n - 1]).AssignWorker(fence: n + 1).CommitEvents();
        }

        return history;
    }

    internal static ModelHistoryBuilder CreateDuplicateResult() =>
        new ModelHistoryBuilder(ModelHistoryBuilder.CreatePlan(2)).AdvanceToFirstCommand().SendWorkerReport("result", "asg-1-1/1/1", "good 0")
            .StartStep().CompleteStep().CompleteStep().CommitEvents();

    internal static ModelHistoryBuilder CreateRollbackInOrder(int[] order) =>
        new ModelHistoryBuilder(ModelHistoryBuilder.CreatePlanWithRollbacks(2)).AdvanceToFirstCommand()
        .SendWorkerReport("result", "asg-1-1/1/1", "good 0").StartStep().CompleteStep().AddPolicyDecision(2, "executing").CommitEvents()
        .SendWorkerReport("result", "asg-1-1/2/1", "bad 1").StartStep(2).FailStep(2).StartRollback(order[0], order).CommitEvents();

    internal static ModelHistoryBuilder CreateWorkerOverCapacity()
    {
        var history = CreateSingleStepHistory();
        foreach (var session in (long[])[11, 12])
        {
            history.Model.TrackRequest(new("create", "olga", session) { Ticket = $"INC-{session}" }, history.Plan);
            var json = System.Text.Json.JsonSerializer.SerializeToElement(
                new
                {
                    ticket_id = $"INC-{session}",
                    requested_by = "olga",
                    step_count = 1,
                }
            );
            var queued = System.Text.Json.JsonSerializer.SerializeToElement(new { to = "queued", give_up_at = history.FormatTimeFromNow(1800) });
            var assigned = System.Text.Json.JsonSerializer.SerializeToElement(
                new
                {
                    from = "queued",
                    to = "assigning_worker",
                    worker_id = "w1",
                    assignment_id = $"asg-{session}-1",
                    attempt = 1,
                    ack_by = history.FormatTimeFromNow(5),
                }
            );
            history.Model.CheckCommit(
                session,
                [
                    new(1, "session.created", null, json, "olga", history.Now),
                    new(2, "session.queued", null, queued, "olga", history.Now),
                    new(3, "session.assigned", null, assigned, "system", history.Now),
                ]
            );
        }

        return history.CreateSession().AssignWorker().CommitEvents();
    }

    internal static ModelHistoryBuilder CreateRecentlyOfflineWorker()
    {
        var history = CreateSingleStepHistory().AdvanceSeconds(100);
        history.Fleet.CheckStoredWorker("w1", "offline", registered: true, ModelHistoryBuilder.Noon, history.Now.AddSeconds(-55), history.Now.AddSeconds(-55));
        history.Fleet.RecordHeartbeat("w1", history.Now);
        history.Fleet.CheckStoredWorker("w1", "idle", registered: true, ModelHistoryBuilder.Noon, history.Now.AddSeconds(-50), history.Now.AddSeconds(-50));
        return history.CreateSession().AssignWorker().CommitEvents();
    }

    internal static ModelHistoryBuilder CreateInconsistentRead()
    {
        var history = CreateSingleStepHistory().AdvanceToFirstCommand();
        history.Model.CheckFinalRead(new() { Id = 1, State = "completed", LastEventSeq = 4, Steps = [], Approvals = [] });
        return history;
    }
}

/// <summary>Additional builder steps for invalid histories.</summary>
internal static class ModelHistoryBuilderExtensions
{
    public static ModelHistoryBuilder FailAssignment(this ModelHistoryBuilder history, string reason, int count = 1) => history.AddEvent("session.assignment_failed", new
    {
        from = "assigning_worker",
        to = "queued",
        worker_id = "w1",
        assignment_id = $"asg-1-{count}",
        attempt = count,
        reason,
        retry_count = count,
        next_try_at = count == 3 ? null : history.FormatTimeFromNow(count == 1 ? 5 : 15),
        give_up_at = count == 3 ? null : history.FormatTimeFromNow(1800),
    });

    public static ModelHistoryBuilder RetryStep(this ModelHistoryBuilder history, int attempt) =>
        history.AddEvent(
            "execution.step.retrying",
            new
            {
                attempt,
                approval = "none",
                automatic = true,
                next_try_at = history.FormatTimeFromNow(),
            },
            1
        );

    public static ModelHistoryBuilder LoseWorker(this ModelHistoryBuilder history, string reason) =>
        history.AddEvent(
            "worker.lost",
            new
            {
                worker_id = "w1",
                assignment_id = "asg-1-1",
                reason,
                fenced = true,
            },
            1
        );

    public static ModelHistoryBuilder CastVote(this ModelHistoryBuilder history, string by, params string[] roles) =>
        history.SendCommand("vote", by, c => c with { Step = 1, Approved = true, Roles = roles.Length == 0 ? ["approver"] : [.. roles] });

    public static ModelHistoryBuilder CastVote(this ModelHistoryBuilder history, string by, bool approved) =>
        history.SendCommand("vote", by, c => c with { Step = 1, Approved = approved, Roles = ["approver"] });

    public static ModelHistoryBuilder NotifyApprovers(this ModelHistoryBuilder history) =>
        history.AddEvent(
            "approval.notified",
            new
            {
                approval_id = "appr-1-1",
                step_numbers = new[] { 1 },
                digest = "g1.1",
            },
            1
        );
}
