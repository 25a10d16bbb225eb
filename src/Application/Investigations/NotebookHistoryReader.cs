using System.Collections.Concurrent;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Identity;
using Cavra.Actors.Investigations;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Notebooks;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Application.Investigations;

/// <summary>Reads the runs of a notebook's blocks. Runs that have ended never change, so they are cached.</summary>
public sealed class NotebookHistoryReader(ISessionReader sessions, RunAuthorizer access)
{
    /// <summary>The number of commands after which an investigation accepts no more blocks, because each block reads all of them.</summary>
    public const int MaxCommands = 1000;

    private const int PageSize = 200;
    private const int MaxCachedRuns = 4 * MaxCommands;

    // Null for a run that does not belong to a block.
    private readonly ConcurrentDictionary<SessionId, BlockRun?> _endedRuns = new();

    /// <summary>Returns the block runs among the newest <see cref="MaxCommands"/> commands, and whether there are older commands.</summary>
    public async Task<(NotebookHistory History, bool IsTruncated)> ReadHistoryAsync(
        Actor actor, SessionId investigation, CancellationToken cancellationToken)
    {
        var filter = new SessionFilter { ParentId = investigation, Limit = PageSize, IncludeSteps = false };
        filter = await access.RestrictAsync(actor, filter, cancellationToken);
        var runs = new List<BlockRun?>();
        for (var pages = 0; pages < MaxCommands / PageSize && (pages == 0 || filter.Cursor is not null); pages++)
        {
            var page = await sessions.ListSessionsAsync(actor.Tenant, filter, cancellationToken);
            foreach (var session in page.Items.Where(s => s.RunbookId == AdHocCommand.RunbookId))
                runs.Add(await ReadRunAsync(session, cancellationToken));
            filter = filter with { Cursor = page.NextCursor };
        }

        return (new([.. runs.OfType<BlockRun>().OrderBy(r => r.Id.Value)]), filter.Cursor is not null);
    }

    private async ValueTask<BlockRun?> ReadRunAsync(SessionView listed, CancellationToken cancellationToken)
    {
        if (_endedRuns.TryGetValue(listed.SessionId, out var cached))
            return cached;
        if (await sessions.GetViewAtEventAsync(listed.TenantId, listed.SessionId, listed.LastEventSeq, cancellationToken) is not { } session)
            return null;
        var run = BlockRun.FromSession(session);
        if (run?.State == CommandBlockState.Running)
            return run;
        if (_endedRuns.Count >= MaxCachedRuns)
            _endedRuns.Clear();
        return _endedRuns[listed.SessionId] = run;
    }
}
