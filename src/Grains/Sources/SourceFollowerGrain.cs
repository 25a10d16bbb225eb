using Cavra.Actors.Application.Sources;
using Cavra.Actors.Domain.Sources;
using Cavra.Actors.Operations;
using Cavra.Actors.Sources;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Grains.Sources;

/// <summary>
/// Polls a repository and imports its latest commit into the catalog atomically. Progress is stored, so any server can continue the sync.
/// </summary>
[GrainType("source")]
internal sealed partial class SourceFollowerGrain(
    ISourceStore store, ISourceRepository repository, CommitTaker taker, IClusterFormat format, TimeProvider time, ILogger<SourceFollowerGrain> log)
    : Grain, ISourceFollower, IDisposable
{
    /// <summary>How long a caller waits for a sync to finish.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    /// <summary>A rejected commit is read again after this interval, because a missing dependency may have been added.</summary>
    private static readonly TimeSpan Again = TimeSpan.FromMinutes(10);

    private readonly CancellationTokenSource _end = new();
    private Task? _look;
    private bool _isAskedAgain;
    private DateTimeOffset _lookedAt;
    private DateTimeOffset _readAt;

    public async Task<bool> Look(TimeSpan? rest)
    {
        var isAsked = rest is null;
        // A sync that is in progress may miss this push, so request another sync.
        if (_look is { IsCompleted: false }) _isAskedAgain |= isAsked;
        else if (isAsked || time.GetUtcNow() - _lookedAt >= rest) _look = Follow(isAsked);
        try
        {
            if (_look is not null) await _look.WaitAsync(Patience, time);
            return true;
        }
        catch (TimeoutException)
        {
            return false;
        }
    }

    public Task Pushed() => Look(rest: null);

    public override async Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken)
    {
        await _end.CancelAsync();
        if (_look is not null) await _look.WaitAsync(cancellationToken);
    }

    public void Dispose() => _end.Dispose();

    private async Task Follow(bool isAsked)
    {
        var (tenant, name) = SourceKey.Read(this.GetPrimaryKeyString());
        do
        {
            _isAskedAgain = false;
            DelayDeactivation(Again);
            try
            {
                if ((await store.Load(tenant, _end.Token)).Items.GetValueOrDefault(name) is { } source) await Follow(source, isAsked);
            }
            catch (OperationCanceledException) when (_end.IsCancellationRequested)
            {
                return;
            }
            catch (Exception e)
            {
                // The database or another silo may be temporarily unavailable. The next sync retries.
                LogFailed(e, name, tenant.Value);
            }

            _lookedAt = time.GetUtcNow();
            isAsked = true;
        }
        while (_isAskedAgain);
    }

    private async Task Follow(RunbookSource source, bool isAsked)
    {
        try
        {
            var newest = await repository.Newest(source, _end.Token);
            if (!isAsked && IsKnown(source, newest)) return;
            if (IsTaken(source, newest)) return;
            _readAt = time.GetUtcNow();
            var content = await repository.Read(source, _end.Token);
            // Fetching can take minutes. If an admin changed or removed the source in that time, discard the content: it was fetched with
            // the old URL and signers.
            if ((await store.Load(source.Tenant, _end.Token)).Items.GetValueOrDefault(source.Name)?.Version == source.Version)
                await Take(source, content);
            else _isAskedAgain = true;
        }
        catch (SourceException e)
        {
            await Refuse(source, new(e.Code, e.Message, time.GetUtcNow()) { Commit = e.Commit });
        }
    }

    /// <summary>Returns whether the commit was already imported, or was rejected recently with the same source settings.</summary>
    private bool IsKnown(RunbookSource source, string newest) => IsTaken(source, newest)
        || (source.State is { Problem: { } problem } state && state.SourceVersion == source.Version
            && problem.Commit?.Id == newest && time.GetUtcNow() - _readAt < Again);

    private bool IsTaken(RunbookSource source, string newest) =>
        source.State is { Problem: null } state && state.SourceVersion == source.Version && state.Commit?.Id == newest
        && state.SignersDigest == GetRecordedSigners(source);

    // A catalog of an earlier release drops the digest, so signed commits are verified once more when the upgrade is complete.
    private string? GetRecordedSigners(RunbookSource source) => format.Level >= FormatLevel.Seventh ? source.ComputeSignersDigest() : null;

    private async Task Take(RunbookSource source, CommitContent content)
    {
        var (taken, hosts, proposal) = await taker.Take(source, content, _end.Token);
        if (taken.Problems is [var first, ..] problems)
        {
            var more = problems.Length > 1 ? $" (and {problems.Length - 1} more)" : "";
            var kept = problems.Take(FileProblem.Most).ToImmutableArray();
            await Refuse(source, new("commit_invalid", first + more, time.GetUtcNow()) { Commit = content.Commit, Files = kept });
            return;
        }

        if (taken.Refusal is { } refusal)
        {
            await Refuse(source, new(refusal.Code, refusal.Detail, time.GetUtcNow()));
            return;
        }

        var state = new SourceState
        {
            Commit = content.Commit,
            SignersDigest = GetRecordedSigners(source),
            Runbooks = content.Files.Length,
            LeftOut = content.LeftOut,
            Hosts = hosts,
            PolicyProposal = proposal,
        };
        var news = SourceNews.Taken(source, state, taken, content.IsRewritten, time.GetUtcNow());
        await store.Note(source, news.State, news.Audit, news.Notices);
        LogTaken(source.Name, source.Tenant.Value, content.Commit.Id, taken.Stored.Length, taken.Retired.Length);
    }

    private async Task Refuse(RunbookSource source, SourceProblem problem)
    {
        if (SourceNews.Refused(source, problem) is not { } news) return;
        LogRefused(source.Name, source.Tenant.Value, problem.Code, problem.Detail);
        await store.Note(source, news.State, news.Audit, news.Notices);
    }

    [LoggerMessage(
        2611,
        LogLevel.Information,
        "Repository {Source} (tenant {TenantId}): synced {Commit}: {Stored} runbook(s) saved, {Retired} archived"
    )]
    private partial void LogTaken(string source, string tenantId, string commit, int stored, int retired);

    [LoggerMessage(
        2612,
        LogLevel.Warning,
        "Repository {Source} (tenant {TenantId}): sync failed; keeping the previously synced content: {Code}: {Problem}"
    )]
    private partial void LogRefused(string source, string tenantId, string code, string problem);

    [LoggerMessage(2613, LogLevel.Warning, "Repository {Source} (tenant {TenantId}): sync failed and will be retried")]
    private partial void LogFailed(Exception error, string source, string tenantId);
}
