using Cavra.Actors.Approvals;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Simulation;

/// <summary>A ticket and its simulated users, who start its session and then vote, pause, cancel and answer until the session ends.</summary>
internal sealed partial class SimulatedTicket(SimulationContext run, SimulatedCavraServer server, SimulatedStore store, int number)
{
    private static readonly TenantId Tenant = new("demo");
    private static readonly Actor Olga = CreateActor("olga", "operator", "approver");
    private static readonly Actor Anna = CreateActor("anna", "approver");
    private static readonly Actor Ben = CreateActor("ben", "approver");
    private static readonly Actor Bot = CreateActor("bot", "operator") with { Source = SessionSource.Account };
    private static readonly Actor[] Approvers = [Anna, Ben, Olga];
    private readonly string _name = $"INC-{number}";
    private readonly SeededRandom _random = run.GetRandom($"INC-{number}");
    private IdempotencyMark? _idempotencyMark;
    private int _faultFreeRounds;
    private int _extraCreateCount;
    private int _reasonCount;

    private bool ShouldMisbehave => run.ShouldInjectFault(run.Plan.People);

    public async Task SimulateLifecycleAsync()
    {
        await run.DelayAsync(_random.NextSeconds(0, 40));
        var plan = GeneratePlan($"{number}");
        _idempotencyMark = new($"key-{number}", "body", "POST /executions");
        var session = new SessionId((number * 10) + 1);
        var competingCreate = ShouldMisbehave
            ? CreateSessionWithRetriesAsync(new SessionId(session.Value + 1), plan, _idempotencyMark with { Key = $"rival-{number}" })
            : Task.CompletedTask;
        await CreateSessionWithRetriesAsync(session, plan, _idempotencyMark);
        await competingCreate;
        await DriveSessionsToEndAsync();
        if (!run.ShouldInjectFault(0.15, "AnotherSession")) return;
        await CreateSessionWithRetriesAsync(new SessionId(session.Value + 2), GeneratePlan($"{number}-again"), _idempotencyMark with { Key = $"again-{number}" });
        await DriveSessionsToEndAsync();
    }

    private SessionPlan GeneratePlan(string name)
    {
        var plan = RandomPlanGenerator.Generate(_random, name);
        if (run.Scope.HasFlowSteps) plan = FlowPlanExtender.Extend(plan, _random);
        if (run.Grants is { } grants) return grants.AdaptPlan(plan);
        return run.Configuration is null ? plan : SimulatedConfiguration.AdaptPlan(plan);
    }

    /// <summary>Acts on the ticket's active session until the ticket has none.</summary>
    private async Task DriveSessionsToEndAsync()
    {
        while (!run.HasEnded)
        {
            var active = store.Sessions.FirstOrDefault(s => s.Static.TicketId == _name && s.Row.IsActive);

            // A failover can revive a session that has ended.
            if (active is null && (run.Plan.Failover == 0 || run.FaultsStopped)) return;
            await run.DelayAsync(_random.NextSeconds(0.2, 6));
            if (active is not null) await ActOnSessionAsync(active);
        }
    }

    private async Task CreateSessionWithRetriesAsync(SessionId id, SessionPlan plan, IdempotencyMark mark)
    {
        for (var tries = 0; !run.HasEnded; tries++)
        {
            if (tries > 0)
            {
                run.RecordSituation(CoverageSituation.CreateRepeated);
                await run.DelayAsync(_random.NextSeconds(0.5, 3));
            }

            run.GroundTruth.CreateAttempts++;

            // Each retry gets a new session ID, as it does from the API. The idempotency key identifies the retries as one request.
            var reply = await SendCommandAsync(
                new SessionId(id.Value + (tries * 1000)),
                new CreateSession
                {
                    Actor = Olga,
                    TicketId = _name,
                    Plan = plan,
                    Idempotency = mark,
                }
            );
            if (reply is null || reply.Refusal?.Code == "unavailable")
                continue;
            if (reply.Replayed)
                run.RecordSituation(CoverageSituation.KeyReplayed);
            if (reply.Refusal?.Code == "ticket_busy")
                CheckTicketBusyRefusal(mark);
            return;
        }
    }

    private void CheckTicketBusyRefusal(IdempotencyMark mark)
    {
        run.RecordSituation(CoverageSituation.TicketBusy);
        if (store.Sessions.FirstOrDefault(s => s.Static.IdempotencyKey == mark.Key) is { } own)
            run.ReportViolation("A02", $"{mark.Key} is told that its ticket is busy, though session {own.Id} is its own");
    }

    private async Task ActOnSessionAsync(SimulatedSessionRecord session)
    {
        if (session.State is not { } state || state.Ended) return;
        if (run.FaultsStopped) _faultFreeRounds++;
        switch (state.State)
        {
            case SessionState.WaitingForApproval:
                await ReviewApprovalAsync(state, session.Static.RequestedBy);
                break;
            case SessionState.Paused when QuestionTracker.FindOpenQuestion(state) is { } open && !run.ShouldInjectFault(0.1, "DirectsInstead"):
                await AnswerQuestionAsync(state, open);
                break;
            case SessionState.Paused:
                if (run.FaultsStopped || _random.NextBool(0.4)) await SendRandomDirectiveAsync(state.Id);
                break;
            default:
                if (state is { State: SessionState.Executing, Run: null } && run.ShouldInjectFault(0.3, "RollsBackBetween"))
                    await SendCommandAsync(state.Id, new RollBackSession(null, CreateUniqueReason()) { Actor = Olga });
                else if (IsRunningRollout(state) && run.ShouldInjectFault(0.05, "PausesRollout"))
                    await SendCommandAsync(state.Id, new PauseSession(CreateUniqueReason()) { Actor = Olga, When = PauseAt.Host });
                else if (ShouldMisbehave && _random.NextBool(0.3))
                    await SendDisruptiveCommandAsync(state.Id);
                break;
        }
    }

    private static bool IsRunningRollout(Session state) =>
        state.Run is { Key: { IsRollback: false } key } && state.Plan.Steps[key.Step - 1].Rollout is not null;

    private async Task ReviewApprovalAsync(Session state, string requester)
    {
        var (id, open) = (state.Id, state.OpenApproval!);
        var step = open.Request.StepNumbers[0];
        if (ShouldMisbehave)
        {
            switch (_random.NextInt(0, 9))
            {
                case 0:
                    run.RecordSituation(CoverageSituation.DoubleClick);
                    await Task.WhenAll(CastVoteAsync(id, step, Anna, true, open), CastVoteAsync(id, step, Anna, true, open));
                    return;
                case 1:
                    run.RecordSituation(CoverageSituation.VoteRace);
                    await Task.WhenAll(CastVoteAsync(id, step, Anna, true, open), CastVoteAsync(id, step, Ben, false, open));
                    return;
                case 2:
                    await CastVoteAsync(id, step, Olga, true, open);
                    return;
                case 3:
                    await Task.WhenAll(
                        CastVoteAsync(id, step, Ben, true, open), SendCommandAsync(id, new CancelSession(CreateUniqueReason()) { Actor = Olga }));
                    return;
                case 4:
                    run.AddTimelineEntry(_name, "nobody looks at the approval");
                    await run.DelayAsync(run.NextFaultDuration(run.Plan.People, 60, 2400));
                    return;
                case 5:
                    await CastVoteAsync(id, step, Anna, true, open with { Request = open.Request with { Digest = "what was shown long ago" } });
                    return;
                case 6 or 7:
                    await VoteNearExpiryAsync(id, step, open);
                    return;
                default:
                    await SendDisruptiveCommandAsync(id);
                    return;
            }
        }

        var voter = Approvers.FirstOrDefault(p => p.Subject != requester && open.Votes.All(v => v.By != p.Subject)) ?? Ben;
        await CastVoteAsync(id, step, voter, run.FaultsStopped || !run.ShouldInjectFault(0.1, "Rejects"), open);
    }

    /// <summary>Sends votes around the moment when the approval expires.</summary>
    private async Task VoteNearExpiryAsync(SessionId id, int step, Approval approval)
    {
        run.RecordSituation(CoverageSituation.VoteAtExpiry);
        var remaining = approval.Request.ExpiresAt - run.Time.GetUtcNow();
        await run.DelayAsync(remaining > TimeSpan.FromSeconds(1) ? remaining - TimeSpan.FromSeconds(1) : TimeSpan.Zero);
        if (run.Plan.Starved > 0 && run.ShouldInjectEvent(0.5, "StarvedAtExpiry"))
        {
            run.RecordSituation(CoverageSituation.ExpiryLate);
            run.WallClock.StarveTimers(TimeSpan.FromSeconds(3));
        }

        for (var tries = 0; tries < 4; tries++)
        {
            await run.DelayAsync(_random.NextSeconds(0.2, 0.9));
            await CastVoteAsync(id, step, tries % 2 == 0 ? Ben : Anna, true, approval);
        }
    }

    private async Task CastVoteAsync(SessionId id, int step, Actor voter, bool approve, Approval approval)
    {
        var reply = await SendCommandAsync(
            id,
            new DecideStep
            {
                Actor = voter,
                StepNumber = step,
                Approved = approve,
                ApprovalId = approval.Id,
                Digest = approval.Request.Digest,
            }
        );
        if (
            reply is { Refusal: null }
            && store.FindSession(id) is { RestoreId: null } stored
            && stored.State!.Approvals.FirstOrDefault(a => a.Id == approval.Id)?.Request.Digest != approval.Request.Digest
        )
            run.ReportViolation("I2", $"{voter.Subject}'s vote on {approval.Id} counted, though another digest was shown");
        if (reply?.Refusal?.Code == "digest_mismatch") run.RecordSituation(CoverageSituation.DigestMismatch);
        if (reply?.Refusal?.Code == "already_voted") run.RecordSituation(CoverageSituation.VotedTwice);
        if (reply?.Refusal?.Code == "self_approval") run.RecordSituation(CoverageSituation.SelfApproval);
        if (reply?.Refusal?.Code is "already_decided" or "approval_expired" or "invalid_state" or "not_waiting") run.RecordSituation(CoverageSituation.VoteTooLate);
    }

    private Task<SessionReply?> SendRandomDirectiveAsync(SessionId id)
    {
        // Cancel after many rounds, so that the session eventually ends.
        var kind =
            _faultFreeRounds > 20
                ? DirectiveKind.Cancel
                : _random.PickOne(DirectiveKind.Retry, DirectiveKind.Retry, DirectiveKind.Resume, DirectiveKind.Rollback, DirectiveKind.Cancel);
        return SendCommandAsync(id, new GiveDirective(kind, CreateUniqueReason()) { Actor = Olga });
    }

    private Task SendDisruptiveCommandAsync(SessionId id) => _random.NextInt(0, 4) switch
    {
        4 => CreateCompetingSessionAsync(),
        0 => SendCommandAsync(id, new CancelSession(CreateUniqueReason()) { Actor = Olga }),
        1 => SendCommandAsync(
            id, new PauseSession(CreateUniqueReason()) { Actor = Olga, When = _random.PickOne(PauseAt.Step, PauseAt.Host, PauseAt.Now) }),
        2 => SendCommandAsync(id, new RollBackSession(null, CreateUniqueReason()) { Actor = Olga }),
        _ => Task.WhenAll(SendCommandAsync(id, new CancelSession("twice") { Actor = Olga }), SendCommandAsync(id, new CancelSession("twice") { Actor = Ben })),
    };

    /// <summary>Simulates a user who tries to start a session without knowing that the ticket already has one.</summary>
    private async Task CreateCompetingSessionAsync()
    {
        var mark = _idempotencyMark! with { Key = $"late-{number}-{++_extraCreateCount}" };
        var command = new CreateSession
        {
            Actor = Ben,
            TicketId = _name,
            Plan = GeneratePlan($"{number}-{_extraCreateCount}"),
            Idempotency = mark,
        };
        if ((await SendCommandAsync(new SessionId(100_000 + (number * 100) + _extraCreateCount), command))?.Refusal?.Code == "ticket_busy")
            CheckTicketBusyRefusal(mark);
    }

    private async Task<SessionReply?> SendCommandAsync(SessionId id, SessionCommand command)
    {
        await run.DelayAsync(SimulatedLatency.NextDelay(run));
        var request = run.Model.OnCommandSent(id, command);
        try
        {
            var reply = await server.AnyServerGrains.GetGrain<IExecutionSession>(id.Value).ExecuteCommandAsync(command);
            if (
                command is CancelSession
                && !run.Scope.HasFlowSteps
                && reply is { Refusal: null, View.State: not (SessionState.Completed or SessionState.Failed or SessionState.Cancelled) }
            )
                run.ReportViolation("answer", $"cancelling {id} was accepted and it is {reply.View.State}");
            run.AddTimelineEntry(_name, $"{command.Actor.Subject} {DescribeCommand(command)} {id}: {reply.Refusal?.Code ?? $"ok, {reply.View?.State}"}");
            run.Model.OnReplyReceived(request, reply);
            return reply;
        }
        catch (Exception e)
        {
            run.AddTimelineEntry(_name, $"{command.Actor.Subject} {DescribeCommand(command)} {id}: {e.GetType().Name}");
            return null;
        }
    }

    /// <summary>Returns a unique reason for each command, so that the model can match events to commands.</summary>
    private string CreateUniqueReason() => $"reason {++_reasonCount}";

    private static string DescribeCommand(SessionCommand command) => command switch
    {
        DecideStep { Approved: true } => "approves",
        DecideStep => "rejects",
        GiveDirective d => $"directs {d.Directive}",
        _ => command.GetType().Name,
    };

    private static Actor CreateActor(string name, params string[] roles) => new() { Subject = name, Tenant = Tenant, Roles = [.. roles] };
}
