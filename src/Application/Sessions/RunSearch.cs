using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Application.Undo;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Application.Sessions;

/// <summary>Lists and counts the runs that a caller may see.</summary>
public sealed class RunSearch(ISessionReader reader, ServiceAccountAuthorizer accounts, RunAuthorizer access, UndoHistoryReader undos)
{
    /// <summary>Lists runs. A run outside a service account's environments keeps only its identity and state.</summary>
    public async Task<Page<SessionView>> ListAsync(Actor actor, SessionFilter filter, bool isBrief, CancellationToken cancellationToken)
    {
        var page = await reader.ListSessionsAsync(actor.Tenant, await RestrictAsync(actor, filter, cancellationToken), cancellationToken);
        IEnumerable<SessionView> runs = await undos.MarkUndoneAsync(page.Items, cancellationToken);
        if (isBrief) runs = runs.Select(run => run with { Progress = run.Progress?.ToBrief() });
        runs = runs.Select(run => accounts.CanViewEnvironment(actor, run.Environment) ? run : OutOfScopeRedactor.RedactSession(run));
        return page with { Items = [.. runs] };
    }

    public async Task<SessionCounts> CountAsync(Actor actor, SessionFilter filter, CancellationToken cancellationToken) =>
        await reader.CountByStateAsync(actor.Tenant, await RestrictAsync(actor, filter, cancellationToken), cancellationToken);

    public async Task<SessionHistogram> GetHistogramAsync(
        Actor actor, SessionFilter filter, TimeSpan interval, CancellationToken cancellationToken) =>
        await reader.GetHistogramAsync(actor.Tenant, await RestrictAsync(actor, filter, cancellationToken), interval, cancellationToken);

    private ValueTask<SessionFilter> RestrictAsync(Actor actor, SessionFilter filter, CancellationToken cancellationToken) =>
        access.RestrictAsync(actor, filter with { ReadableEnvironments = accounts.ListReadableEnvironments(actor) }, cancellationToken);
}
