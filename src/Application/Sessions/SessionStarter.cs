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
/// Starts a session: plan, number, session, in this order; the session's own commit makes it real. People, service accounts,
/// schedules and hooks all come through here, and so under the same policy.
/// </summary>
public sealed class SessionStarter(IGrainFactory grains, ISessionIds ids, IIdempotencyStore marks, AccountLimits accounts)
{
    /// <summary>Starts it, or says why not; nothing was made then.</summary>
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
    /// The break-glass that makes good for quorums that nobody could meet; null when there is none, or something else stands against the start.
    /// Preview and start say the same.
    /// </summary>
    public static async ValueTask<string?> BreakGlassFor(IGrainFactory grains, PlanRequest request, PlanReply planned) =>
        planned is { Plan: not null, Problems.Length: > 0 }
        && planned.Problems.All(p => p.Code == ApiError.QuorumUnsatisfiable && p.Extra.ContainsKey("quorum"))
            ? await grains.GetGrain<IBreakGlass>(request.Actor.Tenant.Value).ActiveFor(request.TicketId)
            : null;

    /// <summary>Why a plan may not run below a paused run, which keeps what it acts on until somebody answers it; null when it only looks.</summary>
    public static Refusal? Changes(SessionPlan plan) => SessionTargets.Any(plan)
        ? Refusal.Of(ApiError.ChangesHeldTargets,
            "The paused run has locked these hosts. Only read-only commands can run on them until the run is resumed or ended.")
        : null;

    /// <summary>
    /// Notes a change that one person makes alone before it begins, so that no crash leaves it without a review. Null when nobody was passed over.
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

    // A backout that came between the look at the flag and the session's first commit has not seen the session: it is ended here.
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
