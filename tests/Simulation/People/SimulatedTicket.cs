using Cavra.Actors.Approvals;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Simulation;

/// <summary>A ticket and its simulated users, who start its session and then vote, pause, cancel and answer until the session ends.</summary>
internal sealed partial class SimulatedTicket(RunContext run, SimulatedHost host, SimulatedStore store, int number)
{
    private static readonly TenantId Tenant = new("demo");
    private static readonly Actor Olga = Person("olga", "operator", "approver");
    private static readonly Actor Anna = Person("anna", "approver");
    private static readonly Actor Ben = Person("ben", "approver");
    private static readonly Actor[] Approvers = [Anna, Ben, Olga];
    private readonly string _name = $"INC-{number}";
    private readonly Dice _dice = run.DiceOf($"INC-{number}");
    private IdempotencyMark? _mark;
    private int _calmRounds;
    private int _strangers;
    private int _said;

    private bool Mischief => run.Strikes(run.Plan.People);

    public async Task Live()
    {
        await run.Pause(_dice.Seconds(0, 40));
        var plan = DrawnPlans.Draw(_dice, $"{number}");
        _mark = new($"key-{number}", "body", "POST /executions");
        var session = new SessionId((number * 10) + 1);
        var rival = Mischief ? Create(new SessionId(session.Value + 1), plan, _mark with { Key = $"rival-{number}" }) : Task.CompletedTask;
        await Create(session, plan, _mark);
        await rival;
        await SeeThrough();
        if (!run.Strikes(0.15, "AnotherSession")) return;
        await Create(new SessionId(session.Value + 2), DrawnPlans.Draw(_dice, $"{number}-again"), _mark with { Key = $"again-{number}" });
        await SeeThrough();
    }

    /// <summary>Acts on the ticket's active session until the ticket has none.</summary>
    private async Task SeeThrough()
    {
        while (!run.Over)
        {
            var live = store.Sessions.FirstOrDefault(s => s.Static.TicketId == _name && s.Row.IsActive);
            if (live is null) return;
            await run.Pause(_dice.Seconds(0.2, 6));
            await Attend(live);
        }
    }

    private async Task Create(SessionId id, SessionPlan plan, IdempotencyMark mark)
    {
        for (var tries = 0; !run.Over; tries++)
        {
            if (tries > 0)
            {
                run.Reach(Situation.CreateRepeated);
                await run.Pause(_dice.Seconds(0.5, 3));
            }

            run.Sight.Creates++;

            // Each retry gets a new session ID, as it does from the API. The idempotency key identifies the retries as one request.
            var reply = await Ask(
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
                run.Reach(Situation.KeyReplayed);
            if (reply.Refusal?.Code == "ticket_busy")
                Busy(mark);
            return;
        }
    }

    private void Busy(IdempotencyMark mark)
    {
        run.Reach(Situation.TicketBusy);
        if (store.Sessions.FirstOrDefault(s => s.Static.IdempotencyKey == mark.Key) is { } own)
            run.Violated("A02", $"{mark.Key} is told that its ticket is busy, though session {own.Id} is its own");
    }

    private async Task Attend(StoredSession live)
    {
        if (live.State is not { } state || state.Ended) return;
        if (run.Calm) _calmRounds++;
        switch (state.State)
        {
            case SessionState.WaitingForApproval:
                await Decide(state, live.Static.RequestedBy);
                break;
            case SessionState.Paused when SessionMachine.FindOpenQuestion(state) is { } open && !run.Strikes(0.1, "DirectsInstead"):
                await Answer(state, open);
                break;
            case SessionState.Paused:
                if (run.Calm || _dice.Chance(0.4)) await Direct(state.Id);
                break;
            default:
                if (state is { State: SessionState.Executing, Run: null } && run.Strikes(0.3, "RollsBackBetween"))
                    await Ask(state.Id, new RollBackSession(null, Words()) { Actor = Olga });
                else if (IsOnHosts(state) && run.Strikes(0.05, "PausesRollout"))
                    await Ask(state.Id, new PauseSession(Words()) { Actor = Olga, When = PauseAt.Host });
                else if (Mischief && _dice.Chance(0.3))
                    await Interfere(state.Id);
                break;
        }
    }

    private static bool IsOnHosts(Session state) =>
        state.Run is { Key: { IsRollback: false } key } && state.Plan.Steps[key.Step - 1].Rollout is not null;

    private async Task Decide(Session state, string requester)
    {
        var (id, open) = (state.Id, state.OpenApproval!);
        var step = open.Request.StepNumbers[0];
        if (Mischief)
        {
            switch (_dice.Between(0, 9))
            {
                case 0:
                    run.Reach(Situation.DoubleClick);
                    await Task.WhenAll(Vote(id, step, Anna, true, open), Vote(id, step, Anna, true, open));
                    return;
                case 1:
                    run.Reach(Situation.VoteRace);
                    await Task.WhenAll(Vote(id, step, Anna, true, open), Vote(id, step, Ben, false, open));
                    return;
                case 2:
                    await Vote(id, step, Olga, true, open);
                    return;
                case 3:
                    await Task.WhenAll(Vote(id, step, Ben, true, open), Ask(id, new CancelSession(Words()) { Actor = Olga }));
                    return;
                case 4:
                    run.Note(_name, "nobody looks at the approval");
                    await run.Pause(run.Lasts(run.Plan.People, 60, 2400));
                    return;
                case 5:
                    await Vote(id, step, Anna, true, open with { Request = open.Request with { Digest = "what was shown long ago" } });
                    return;
                case 6 or 7:
                    await AtTheLastMoment(id, step, open);
                    return;
                default:
                    await Interfere(id);
                    return;
            }
        }

        var who = Approvers.FirstOrDefault(p => p.Subject != requester && open.Votes.All(v => v.By != p.Subject)) ?? Ben;
        await Vote(id, step, who, run.Calm || !run.Strikes(0.1, "Rejects"), open);
    }

    /// <summary>Sends votes around the moment when the approval expires.</summary>
    private async Task AtTheLastMoment(SessionId id, int step, Approval open)
    {
        run.Reach(Situation.VoteAtExpiry);
        var left = open.Request.ExpiresAt - run.Time.GetUtcNow();
        await run.Pause(left > TimeSpan.FromSeconds(1) ? left - TimeSpan.FromSeconds(1) : TimeSpan.Zero);
        if (run.Plan.Starved > 0 && run.Happens(0.5, "StarvedAtExpiry"))
        {
            run.Reach(Situation.ExpiryLate);
            run.Wall.Starve(TimeSpan.FromSeconds(3));
        }

        for (var tries = 0; tries < 4; tries++)
        {
            await run.Pause(_dice.Seconds(0.2, 0.9));
            await Vote(id, step, tries % 2 == 0 ? Ben : Anna, true, open);
        }
    }

    private async Task Vote(SessionId id, int step, Actor who, bool approve, Approval seen)
    {
        var reply = await Ask(
            id,
            new DecideStep
            {
                Actor = who,
                StepNumber = step,
                Approved = approve,
                ApprovalId = seen.Id,
                Digest = seen.Request.Digest,
            }
        );
        if (
            reply is { Refusal: null }
            && store.Find(id) is { } stored
            && stored.State!.Approvals.FirstOrDefault(a => a.Id == seen.Id)?.Request.Digest != seen.Request.Digest
        )
            run.Violated("I2", $"{who.Subject}'s vote on {seen.Id} counted, though another digest was shown");
        if (reply?.Refusal?.Code == "digest_mismatch") run.Reach(Situation.OtherDigest);
        if (reply?.Refusal?.Code == "already_voted") run.Reach(Situation.VotedTwice);
        if (reply?.Refusal?.Code == "self_approval") run.Reach(Situation.SelfApproval);
        if (reply?.Refusal?.Code is "already_decided" or "approval_expired" or "invalid_state" or "not_waiting") run.Reach(Situation.VoteTooLate);
    }

    private Task<SessionReply?> Direct(SessionId id)
    {
        // Cancel after many rounds, so that the session eventually ends.
        var kind =
            _calmRounds > 20
                ? DirectiveKind.Cancel
                : _dice.Pick(DirectiveKind.Retry, DirectiveKind.Retry, DirectiveKind.Resume, DirectiveKind.Rollback, DirectiveKind.Cancel);
        return Ask(id, new GiveDirective(kind, Words()) { Actor = Olga });
    }

    private Task Interfere(SessionId id) => _dice.Between(0, 4) switch
    {
        4 => StartAnother(),
        0 => Ask(id, new CancelSession(Words()) { Actor = Olga }),
        1 => Ask(id, new PauseSession(Words()) { Actor = Olga, When = _dice.Pick(PauseAt.Step, PauseAt.Host, PauseAt.Now) }),
        2 => Ask(id, new RollBackSession(null, Words()) { Actor = Olga }),
        _ => Task.WhenAll(Ask(id, new CancelSession("twice") { Actor = Olga }), Ask(id, new CancelSession("twice") { Actor = Ben })),
    };

    /// <summary>Simulates a user who tries to start a session without knowing that the ticket already has one.</summary>
    private async Task StartAnother()
    {
        var mark = _mark! with { Key = $"late-{number}-{++_strangers}" };
        var command = new CreateSession
        {
            Actor = Ben,
            TicketId = _name,
            Plan = DrawnPlans.Draw(_dice, $"{number}-{_strangers}"),
            Idempotency = mark,
        };
        if ((await Ask(new SessionId(100_000 + (number * 100) + _strangers), command))?.Refusal?.Code == "ticket_busy")
            Busy(mark);
    }

    private async Task<SessionReply?> Ask(SessionId id, SessionCommand command)
    {
        await run.Pause(Latency.Draw(run));
        var asked = run.Model.Asks(id, command);
        try
        {
            var reply = await host.Someone.GetGrain<IExecutionSession>(id.Value).ExecuteCommandAsync(command);
            if (
                command is CancelSession
                && reply is { Refusal: null, View.State: not (SessionState.Completed or SessionState.Failed or SessionState.Cancelled) }
            )
                run.Violated("answer", $"cancelling {id} was accepted and it is {reply.View.State}");
            run.Note(_name, $"{command.Actor.Subject} {Words(command)} {id}: {reply.Refusal?.Code ?? $"ok, {reply.View?.State}"}");
            run.Model.Answer(asked, reply);
            return reply;
        }
        catch (Exception e)
        {
            run.Note(_name, $"{command.Actor.Subject} {Words(command)} {id}: {e.GetType().Name}");
            return null;
        }
    }

    /// <summary>Returns a unique reason for each command, so that the model can match events to commands.</summary>
    private string Words() => $"reason {++_said}";

    private static string Words(SessionCommand command) => command switch
    {
        DecideStep { Approved: true } => "approves",
        DecideStep => "rejects",
        GiveDirective d => $"directs {d.Directive}",
        _ => command.GetType().Name,
    };

    private static Actor Person(string name, params string[] roles) => new() { Subject = name, Tenant = Tenant, Roles = [.. roles] };
}
