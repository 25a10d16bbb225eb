using Cavra.Actors.Application.Accounts;
using Cavra.Actors.BreakGlass;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Identity;
using Cavra.Actors.Operations;
using Cavra.Actors.Policy.Emergencies;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Sessions;

/// <summary>
/// Starts sessions: creates the plan, allocates an ID, then creates the session, which exists only once its first commit succeeds. Users,
/// service accounts, schedules and webhooks all start sessions here, so the same policy applies to all of them.
/// </summary>
public sealed class SessionStarter(IGrainFactory grains, ISessionIds ids, IIdempotencyStore marks, AccountLimits accounts)
{
    /// <summary>Starts a session or returns a refusal. No session is created if the request is refused.</summary>
    public async Task<SessionStart> Start(SessionAsk ask, CancellationToken cancellationToken = default)
    {
        var (request, tenant) = (ask.Request with { Origin = ask.Origin }, ask.Request.Actor.Tenant);
        var planned = await grains.GetGrain<IRunbookCatalog>(tenant.Value).Plan(request);
        if (accounts.Scope(request, planned.Plan) is { } outside) return new() { Refusal = outside };
        var glass = await BreakGlassFor(grains, request, planned);
        if (planned.Plan is null || (planned.Problems.Length > 0 && glass is null)) return new() { Refusal = planned.Problems[0], IsPlanned = false };
        if (ask.OnlyLooks && Changes(planned.Plan) is { } changes) return new() { Refusal = changes, IsPlanned = false };

        var (start, used) = await accounts.TakeStart(request.Actor, planned.Plan);
        if (used is not null) return new() { Refusal = used };
        var useWorkers = await UsesWorkers(tenant);
        var id = await ids.Next(cancellationToken);
        var alone = await DeclareAlone(ask, planned, id);
        if (alone is { Refusal: { } unnoted }) return new() { Refusal = unnoted };
        var reply = await grains.GetGrain<IExecutionSession>(id.Value).Execute(new CreateSession
        {
            Actor = request.Actor,
            TicketId = request.TicketId,
            Plan = planned.Plan,
            UseWorkers = useWorkers,
            BreakGlass = alone?.Item?.BreakGlassId ?? glass,
            Origin = ask.Origin,
            Inputs = GivenInputs.Of(request.Command?.ToInputs() ?? request.InputsJson),
            Facts = PlanFacts.Of(request, ask.Origin, planned) with { Limits = accounts.Limits(request.Actor) },
            ParentId = ask.ParentId,
            TraceId = ask.TraceId,
            Traceparent = ask.Traceparent,
            Idempotency = ask.Idempotency,
        });
        if (alone is not null && (reply.Replayed || reply.Refusal is not null))
            await grains.GetGrain<IBreakGlass>(tenant.Value).Withdraw(request.Actor, id, ask.TraceId);
        if (start is { } counted && (reply.Replayed || reply.Refusal is not null)) await accounts.ReturnStart(tenant, counted);
        if (reply.Replayed) return new() { Earlier = await Earlier(tenant, ask.Idempotency!, cancellationToken) };
        if (reply.Refusal is not null) return new() { Refusal = reply.Refusal };
        var view = reply.View ?? throw new InvalidOperationException($"creating run {id} returned neither a result nor an error");
        return new() { View = useWorkers && !await UsesWorkers(tenant) ? await LeftByBackout(view, ask.TraceId) : view };
    }

    /// <summary>
    /// Returns the active break-glass grant that overrides unsatisfiable quorums. Returns null if there is none or the plan has other
    /// problems. Preview and start share this check so that they agree.
    /// </summary>
    public static async ValueTask<string?> BreakGlassFor(IGrainFactory grains, PlanRequest request, PlanReply planned) =>
        planned is { Plan: not null, Problems.Length: > 0 }
        && planned.Problems.All(p => p.Code == ApiError.QuorumUnsatisfiable && p.Extra.ContainsKey("quorum"))
            ? await grains.GetGrain<IBreakGlass>(request.Actor.Tenant.Value).ActiveFor(request.TicketId)
            : null;

    /// <summary>
    /// Returns a refusal if the plan is mutating, or null if it is read-only. A paused parent session keeps its target locks, so its child
    /// sessions must be read-only.
    /// </summary>
    public static Refusal? Changes(SessionPlan plan) => SessionTargets.Any(plan)
        ? Refusal.Of(ApiError.ChangesHeldTargets,
            "The paused run has locked these hosts. Only read-only commands can run on them until the run is resumed or ended.")
        : null;

    /// <summary>
    /// Records an emergency change that bypasses approval. This happens before the session starts, so that a crash cannot leave the change
    /// without a review. Returns null if no approval was bypassed.
    /// </summary>
    private async Task<BreakGlassReply?> DeclareAlone(SessionAsk ask, PlanReply planned, SessionId id)
    {
        var request = ask.Request;
        if (request.Emergency is not { } reason) return null;
        var passed = planned.Plan!.Gates.Index().Where(g => g.Item.Rules.Any(r => r.Id == EmergencyJudge.RuleId)).Select(g => g.Index).ToList();
        if (passed.Count == 0) return null;
        var people = passed.Where(at => at < planned.EligiblePerGate.Length).SelectMany(at => planned.EligiblePerGate[at])
            .Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal);
        return await grains.GetGrain<IBreakGlass>(request.Actor.Tenant.Value)
            .Declare(request.Actor, id, request.TicketId, reason, [.. people], ask.TraceId);
    }

    private Task<bool> UsesWorkers(TenantId tenant) =>
        grains.GetGrain<IFeatureFlags>("all").IsEnabled(FeatureFlagNames.WorkerOrchestration, tenant);

    private async Task<SessionId> Earlier(TenantId tenant, IdempotencyMark mark, CancellationToken cancellationToken) =>
        (await marks.Find(tenant, mark.Key, cancellationToken))?.Session
            ?? throw new InvalidOperationException($"the idempotency key of a repeated start matches no run in {tenant.Value}");

    // Cancels a session that a backout missed because the backout ran between the flag check and the session's first commit.
    private async Task<SessionView> LeftByBackout(SessionView view, string? trace)
    {
        var end = new CancelSession("worker orchestration was turned off while the run was starting", Backout: true)
        {
            Actor = Actor.System(view.TenantId),
            TraceId = trace,
        };
        return (await grains.GetGrain<IExecutionSession>(view.SessionId.Value).Execute(end)).View ?? view;
    }
}
