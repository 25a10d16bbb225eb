using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Application.Investigations;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Application.Evidence;

/// <summary>Adds to audit entries what their runs did. The stored entries have only a run's ID.</summary>
public sealed class AuditRunDescriber(ISessionReader sessions, RunAuthorizer access, ServiceAccountAuthorizer accounts)
{
    private const string RunPrefix = "session:";

    public async Task<ImmutableArray<AuditEntry>> AddRunsAsync(Actor actor, ImmutableArray<AuditEntry> entries, CancellationToken cancellationToken)
    {
        var ids = entries.Select(FindRun).OfType<SessionId>().Distinct().ToList();
        if (ids.Count == 0)
            return entries;

        var filter = await access.RestrictAsync(actor, new() { Ids = ids, Limit = ids.Count, IncludeSteps = false }, cancellationToken);
        var page = await sessions.ListSessionsAsync(actor.Tenant, filter, cancellationToken);
        var summaries = page.Items.Where(run => accounts.CanViewEnvironment(actor, run.Environment)).ToDictionary(run => run.SessionId, Summarize);
        return [.. entries.Select(entry => entry with { RunSummary = summaries.GetValueOrDefault(FindRun(entry) ?? default) })];
    }

    private static string Summarize(SessionView run)
    {
        var title = run.Title ?? run.RunbookId;
        return run.Targets.IsDefaultOrEmpty ? title : $"{title} on {RunDescriber.FormatTargets(run)}";
    }

    private static SessionId? FindRun(AuditEntry entry)
    {
        if (!entry.Object.StartsWith(RunPrefix, StringComparison.Ordinal))
            return null;
        var isNumber = long.TryParse(entry.Object.AsSpan(RunPrefix.Length), NumberStyles.None, CultureInfo.InvariantCulture, out var id);
        return isNumber && id > 0 ? new SessionId(id) : null;
    }
}
