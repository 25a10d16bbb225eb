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
            return (CatalogEntry.Of(AdHocRunbook.Read(command, out var invalid), command.Text, time.GetUtcNow()), invalid);
        if (request.Draft is not { } draft)
            return (Find(request, out var missing), missing);
        var (usable, now) = (Usable, time.GetUtcNow());
        return await threads.RunAsync(Tenant, () => (DraftRunbook.Read(draft, usable, now, out var refusal), refusal));
    }

    /// <summary>
    /// Compiles a plan, then applies the external evaluator's second opinions, the policy's requirements and any declared emergency.
    /// </summary>
    /// <param name="cache">The plan cache, or null if the plan must not be cached.</param>
    private async Task<CompiledPlan> CompileAsync(CompileRequest wanted, PlanRequest request, PlanCache? cache)
    {
        var compiled = await (cache?.GetOrCompileAsync(wanted, RunCompilerAsync) ?? RunCompilerAsync(wanted));
        if (request.Shadow || compiled.Plan is null || compiled.Problems.Any(p => p.Code == ApiError.ConditionTooCostly)) return compiled;
        if (judge is not null)
        {
            wanted = wanted with { Opinions = await SecondOpinions.Ask(judge, compiled.Plan, CancellationToken.None) };
            compiled = await RunCompilerAsync(wanted);
        }

        if (!wanted.Policy.HasRequirements && request.Emergency is null) return compiled;
        var record = changes is not null && wanted.Policy.ReadsChangeRecords ? await changes.Find(request.TicketId) : null;
        var glass = wanted.Policy.HasBreakGlassExceptions ? await GrainFactory.GetGrain<IBreakGlass>(Tenant.Value).ActiveFor(request.TicketId) : null;
        var (now, schedules) = ((clock?.Time ?? time).GetUtcNow(), onCall?.Of(Tenant) ?? []);
        return await threads.RunAsync(Tenant, () =>
        {
            var change = ChangeRequest.Of(request.Actor, request.TicketId, now, wanted, compiled.Plan!) with
            {
                OnCall = schedules,
                Origin = request.Origin,
                Record = record,
                BreakGlass = glass,
            };
            return PlanRequirements.Apply(wanted, compiled, change, request.Emergency);
        });
    }

    private Task<CompiledPlan> RunCompilerAsync(CompileRequest wanted) => threads.RunAsync(Tenant, () => PlanCompiler.Compile(wanted));
}
