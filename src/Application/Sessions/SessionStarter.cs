using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Application.Approvals;
using Cavra.Actors.Application.Runbooks;
using Cavra.Actors.BreakGlass;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Identity;
using Cavra.Actors.Operations;
using Cavra.Actors.Policy.Emergencies;
using Cavra.Actors.Policy.Plans.Admission;
using Cavra.Actors.Policy.Plans.Completion;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Sessions;

/// <summary>
/// Starts sessions: creates the plan, allocates an ID, then creates the session, which exists only once its first commit succeeds. Users,
/// service accounts, schedules and webhooks all start sessions here, so the same policy applies to all of them.
/// </summary>
public sealed class SessionStarter(
    IGrainFactory grains, ISessionIdGenerator ids, IIdempotencyStore idempotency, ServiceAccountAuthorizer accounts,
    StandingGrantMatcher? grants = null, StoredScriptReader? scripts = null)
{
    /// <summary>Starts a session or returns a refusal. No session is created if the request is refused.</summary>
    public async Task<SessionStartResult> StartSessionAsync(SessionStartRequest startRequest, CancellationToken cancellationToken = default)
    {
        var request = accounts.LimitInference(startRequest.Request with { Origin = startRequest.Origin });
        var planned = startRequest.Planned ?? await grains.PlanSessionAsync(request, cancellationToken);
        if (planned.Plan is not null) request = request.WithTicketFor(planned.Plan.Environment);
        var scopeRefusal = accounts.CheckScope(request, planned.Plan);
        if (scopeRefusal is not null) return new() { Refusal = scopeRefusal };
        if (ProvenReadRule.FindRefusal(request, planned) is { } unproven) return new() { Refusal = unproven };
        var breakGlassId = await FindBreakGlassOverrideAsync(grains, request, planned);
        if (planned.Plan is null || (planned.Problems.Length > 0 && breakGlassId is null))
            return new() { Refusal = planned.Problems[0], IsPlanned = false };
        if (startRequest.IsReadOnly && RefuseIfMutating(planned.Plan) is { } lockRefusal)
            return new() { Refusal = lockRefusal, IsPlanned = false };
        var parent = startRequest.OpenInvestigation is { } open ? await open(planned.Plan) : null;
        if (parent?.Refusal is { } parentRefusal) return new() { Refusal = parentRefusal };
        startRequest = startRequest with { Request = request, ParentId = parent?.Item!.InvestigationId ?? startRequest.ParentId };
        if (grants is not null && await grants.SplitAsync(startRequest, planned, cancellationToken) is var (covered, asking))
        {
            // Hosts are left out only while a request for them is open.
            var refusal = (await StartSessionAsync(asking, cancellationToken)).Refusal;
            if (refusal is null || refusal.Code == ApiError.TicketBusy) return await StartSessionAsync(covered, cancellationToken);
        }

        if (grants is not null) planned = await grants.AttachAsync(startRequest, planned, cancellationToken);
        return await CreateSessionAsync(startRequest, planned, breakGlassId, cancellationToken);
    }

    /// <summary>Cancels the paused run that an undo reverses, because that run holds the ticket. It keeps its locks for the undo.</summary>
    private async Task<Refusal?> CancelUndoneRunAsync(SessionStartRequest startRequest, SessionId undo)
    {
        if (startRequest.Request.Undo?.PausedRun is not { } paused) return null;
        var command = new CancelSession("its undo was requested")
        {
            Actor = startRequest.Request.Actor,
            PauseEventId = paused.PauseEventId,
            UndoRun = undo,
            TraceId = startRequest.TraceId,
            WantsBriefReply = true,
        };
        return (await grains.GetGrain<IExecutionSession>(paused.Id.Value).ExecuteCommandAsync(command)).Refusal;
    }

    private async Task<SessionStartResult> CreateSessionAsync(
        SessionStartRequest startRequest, PlanReply planned, string? breakGlassId, CancellationToken cancellationToken)
    {
        var request = startRequest.Request;
        var tenant = request.Actor.Tenant;
        var storedScripts = scripts is null ? default : await scripts.ReadAsync(request.Actor, planned.Plan!, cancellationToken);
        var (reservationId, budgetRefusal) = await accounts.ReserveStartBudgetAsync(request.Actor, planned.Plan!);
        if (budgetRefusal is not null) return new() { Refusal = budgetRefusal };
        var id = await ids.GetNextIdAsync(cancellationToken);
        if (await CancelUndoneRunAsync(startRequest, id) is { } cancelRefusal)
        {
            if (reservationId is { } unused) await accounts.ReleaseStartBudgetAsync(tenant, unused);
            return new() { Refusal = cancelRefusal };
        }

        var useWorkers = await IsOrchestrationEnabledAsync(tenant);
        var emergency = await DeclareEmergencyAsync(startRequest, planned, id);
        if (emergency is { Refusal: { } emergencyRefusal })
            return new() { Refusal = emergencyRefusal };
        var reply = await grains.GetGrain<IExecutionSession>(id.Value).ExecuteCommandAsync(new CreateSession
        {
            Actor = request.Actor,
            TicketId = request.TicketId,
            Plan = planned.Plan!,
            Estimates = planned.Estimates,
            Scripts = storedScripts,
            UseWorkers = useWorkers,
            BreakGlass = emergency?.Item?.BreakGlassId ?? breakGlassId,
            Origin = startRequest.Origin,
            Inputs = GivenInputs.CreateIfStorable(request.Command?.ToInputs() ?? GivenInputs.Mask(request.InputsJson, planned.SecretInputs)),
            Facts = SessionFactsBuilder.Build(request, startRequest.Origin, planned) with { Limits = accounts.GetRequesterLimits(request.Actor) },
            ParentId = startRequest.ParentId,
            TraceId = startRequest.TraceId,
            Traceparent = startRequest.Traceparent,
            Idempotency = startRequest.Idempotency,
            WantsBriefReply = startRequest.WantsBriefReply,
        });
        if (emergency is not null && (reply.Replayed || reply.Refusal is not null))
            await grains.GetGrain<IBreakGlass>(tenant.Value).WithdrawEmergencyChangeAsync(request.Actor, id, startRequest.TraceId);
        if (reservationId is { } reservation && (reply.Replayed || reply.Refusal is not null))
            await accounts.ReleaseStartBudgetAsync(tenant, reservation);
        if (reply.Replayed)
            return new() { ExistingSessionId = await GetExistingSessionIdAsync(tenant, startRequest.Idempotency!, cancellationToken) };
        if (reply.Refusal is not null) return new() { Refusal = reply.Refusal };
        var view = reply.View ?? throw new InvalidOperationException($"creating run {id} returned neither a result nor an error");
        var isBackedOut = useWorkers && !await IsOrchestrationEnabledAsync(tenant);
        return new() { View = isBackedOut ? await CancelAfterBackoutAsync(view, startRequest.TraceId) : view };
    }

    /// <summary>
    /// Returns the active break-glass grant that overrides unsatisfiable quorums. Returns null if there is none or the plan has other
    /// problems. Preview and start share this check so that they agree.
    /// </summary>
    public static async ValueTask<string?> FindBreakGlassOverrideAsync(IGrainFactory grains, PlanRequest request, PlanReply planned) =>
        planned is { Plan: not null, Problems.Length: > 0 }
        && planned.Problems.All(p => p.Code == ApiError.QuorumUnsatisfiable && p.Extra.ContainsKey("quorum"))
            ? await grains.GetGrain<IBreakGlass>(request.Actor.Tenant.Value).FindActiveGrantIdAsync(request.TicketId)
            : null;

    /// <summary>
    /// Returns a refusal if the plan is mutating, or null if it is read-only. A paused parent session keeps its target locks, so its child
    /// sessions must be read-only.
    /// </summary>
    public static Refusal? RefuseIfMutating(SessionPlan plan) => SessionTargetRules.HasTargets(plan)
        ? Refusal.Create(ApiError.ChangesHeldTargets,
            "The paused run has locked these hosts. Only read-only commands can run as part of it. To repair the hosts, submit the command on its own and take over the lock.")
        : null;

    /// <summary>
    /// Records an emergency change that bypasses approval. This happens before the session starts, so that a crash cannot leave the change
    /// without a review. Returns null if no approval was bypassed.
    /// </summary>
    private async Task<BreakGlassReply?> DeclareEmergencyAsync(SessionStartRequest startRequest, PlanReply planned, SessionId id)
    {
        var request = startRequest.Request;
        if (request.Emergency is not { } reason)
            return null;
        var bypassedGates = planned.Plan!.Gates.Index().Where(g => g.Item.Rules.Any(r => r.Id == EmergencyEvaluator.RuleId))
            .Select(g => g.Index).ToList();
        if (bypassedGates.Count == 0) return null;
        var approvers = bypassedGates.Where(at => at < planned.EligiblePerGate.Length).SelectMany(at => planned.EligiblePerGate[at])
            .Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal);
        return await grains.GetGrain<IBreakGlass>(request.Actor.Tenant.Value)
            .DeclareEmergencyChangeAsync(request.Actor, id, request.TicketId, reason, [.. approvers], startRequest.TraceId);
    }

    private Task<bool> IsOrchestrationEnabledAsync(TenantId tenant) =>
        grains.GetGrain<IFeatureFlags>("all").IsEnabledAsync(FeatureFlagNames.WorkerOrchestration, tenant);

    private async Task<SessionId> GetExistingSessionIdAsync(TenantId tenant, IdempotencyMark mark, CancellationToken cancellationToken) =>
        (await idempotency.FindByKeyAsync(tenant, mark.Key, cancellationToken))?.Session
            ?? throw new InvalidOperationException($"no run in tenant {tenant.Value} matches the retried request's idempotency key");

    // Cancels a session that a backout missed because the backout ran between the flag check and the session's first commit.
    private async Task<SessionView> CancelAfterBackoutAsync(SessionView view, string? traceId)
    {
        var command = new CancelSession("worker orchestration was turned off while the run was starting", Backout: true)
        {
            Actor = Actor.ForSystem(view.TenantId),
            TraceId = traceId,
        };
        return (await grains.GetGrain<IExecutionSession>(view.SessionId.Value).ExecuteCommandAsync(command)).View ?? view;
    }
}
