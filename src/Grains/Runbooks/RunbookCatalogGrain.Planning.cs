using Cavra.Actors.BreakGlass;
using Cavra.Actors.Domain.Sessions;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Requirements;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Grains.Runbooks;

/// <summary>
/// The parts of planning that can take long. They run on <see cref="IPlanThreads"/> and get only immutable values, because other requests
/// interleave meanwhile.
/// </summary>
internal sealed partial class RunbookCatalogGrain
{
    private async ValueTask<(CatalogEntry? Entry, Refusal? Refusal)> FindEntryAsync(PlanRequest request)
    {
        if (request.Command is { } command)
            return (CatalogEntry.FromUnsavedRunbook(
                AdHocRunbookBuilder.BuildRunbook(command, out var invalid), command.Text, time.GetUtcNow()), invalid);
        if (request.Draft is not { } draft)
            return (FindStoredEntry(request, out var missing), missing);
        var (usable, now) = (Usable, time.GetUtcNow());
        return await threads.RunAsync(Tenant, () => (DraftRunbookLoader.LoadDraft(draft, usable, now, out var refusal), refusal));
    }

    /// <summary>
    /// Compiles a plan, then applies the external evaluator's second opinions, the policy's requirements and any declared emergency.
    /// </summary>
    /// <param name="cache">The plan cache, or null if the plan must not be cached.</param>
    private async Task<CompiledPlan> CompilePlanAsync(CompileRequest compileRequest, PlanRequest request, PlanCache? cache)
    {
        var compiled = await (cache?.GetOrCompileAsync(compileRequest, RunCompilerAsync) ?? RunCompilerAsync(compileRequest));
        if (request.Shadow || compiled.Plan is null || compiled.Problems.Any(p => p.Code == ApiError.ConditionTooCostly)) return compiled;
        if (secondEvaluator is not null)
        {
            compileRequest = compileRequest with
            {
                ExternalDecisions = await ExternalPolicyDecisions.QueryEngineAsync(
                secondEvaluator, compiled.Plan, compileRequest.Policy, CancellationToken.None)
            };
            compiled = await RunCompilerAsync(compileRequest);
        }

        if (!compileRequest.Policy.HasRequirements && request.Emergency is null) return compiled;
        var record = changes is not null && compileRequest.Policy.ReadsChangeRecords ? await changes.FindByTicketAsync(request.TicketId) : null;
        var breakGlassId = compileRequest.Policy.HasBreakGlassExceptions
            ? await GrainFactory.GetGrain<IBreakGlass>(Tenant.Value).FindActiveGrantIdAsync(request.TicketId)
            : null;
        var (now, schedules) = ((clock?.Time ?? time).GetUtcNow(), onCall?.GetSchedules(Tenant) ?? []);
        return await threads.RunAsync(Tenant, () =>
        {
            var change = ChangeRequest.ForNewSession(request.Actor, request.TicketId, now, compileRequest, compiled.Plan!) with
            {
                OnCall = schedules,
                Origin = request.Origin,
                Record = record,
                BreakGlass = breakGlassId,
            };
            return PlanRequirementApplier.Apply(compileRequest, compiled, change, request.Emergency);
        });
    }

    private Task<CompiledPlan> RunCompilerAsync(CompileRequest request) => threads.RunAsync(Tenant, () => PlanCompiler.Compile(request));
}
