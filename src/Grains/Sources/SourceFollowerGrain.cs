using Cavra.Actors.Application.Sources;
using Cavra.Actors.Domain.Sources;
using Cavra.Actors.Sources;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Grains.Sources;

/// <summary>
/// Polls a repository and imports its latest commit into the catalog atomically. Progress is stored, so any server can continue the sync.
/// </summary>
[GrainType("source")]
internal sealed partial class SourceFollowerGrain(
    ISourceStore store, ISourceRepositoryClient repository, CommitImporter importer, TimeProvider time,
    ILogger<SourceFollowerGrain> log)
    : Grain, ISourceFollower, IDisposable
{
    /// <summary>How long a caller waits for a sync to finish.</summary>
    private static readonly TimeSpan SyncWaitTimeout = TimeSpan.FromSeconds(20);

    /// <summary>A rejected commit is read again after this interval, because a missing dependency may have been added.</summary>
    private static readonly TimeSpan RejectedCommitRetryInterval = TimeSpan.FromMinutes(10);

    private readonly CancellationTokenSource _shutdown = new();
    private Task? _syncTask;
    private bool _isResyncRequested;
    private DateTimeOffset _lastSyncAt;
    private DateTimeOffset _lastFetchAt;

    public async Task<bool> SyncRepositoryAsync(TimeSpan? minInterval)
    {
        var isForced = minInterval is null;
        // A sync that is in progress may miss this push, so request another sync.
        if (_syncTask is { IsCompleted: false }) _isResyncRequested |= isForced;
        else if (isForced || time.GetUtcNow() - _lastSyncAt >= minInterval) _syncTask = RunSyncLoopAsync(isForced);
        try
        {
            if (_syncTask is not null) await _syncTask.WaitAsync(SyncWaitTimeout, time);
            return true;
        }
        catch (TimeoutException)
        {
            return false;
        }
    }

    public Task OnPushReceivedAsync() => SyncRepositoryAsync(minInterval: null);

    public override async Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken)
    {
        await _shutdown.CancelAsync();
        if (_syncTask is not null) await _syncTask.WaitAsync(cancellationToken);
    }

    public void Dispose() => _shutdown.Dispose();

    private async Task RunSyncLoopAsync(bool isForced)
    {
        var (tenant, name) = SourceGrainKey.Parse(this.GetPrimaryKeyString());
        do
        {
            _isResyncRequested = false;
            DelayDeactivation(RejectedCommitRetryInterval);
            try
            {
                if ((await store.LoadRegistryAsync(tenant, _shutdown.Token)).Items.GetValueOrDefault(name) is { } source)
                    await SyncRepositoryAsync(source, isForced);
            }
            catch (OperationCanceledException) when (_shutdown.IsCancellationRequested)
            {
                return;
            }
            catch (Exception e)
            {
                // The database or another silo may be temporarily unavailable. The next sync retries.
                LogSyncFailed(e, name, tenant.Value);
            }

            _lastSyncAt = time.GetUtcNow();
            isForced = true;
        }
        while (_isResyncRequested);
    }

    private async Task SyncRepositoryAsync(RunbookSource source, bool isForced)
    {
        try
        {
            var revision = await repository.ResolveRevisionAsync(source, _shutdown.Token);
            if (!isForced && IsCommitProcessed(source, revision)) return;
            if (IsCommitImported(source, revision)) return;
            _lastFetchAt = time.GetUtcNow();
            using var content = await repository.ReadLatestCommitAsync(source, _shutdown.Token);
            // Fetching can take minutes. If an admin changed or removed the source in that time, discard the content: it was fetched with
            // the old URL and signers.
            if ((await store.LoadRegistryAsync(source.Tenant, _shutdown.Token)).Items.GetValueOrDefault(source.Name)?.Version == source.Version)
                await ImportAndRecordCommitAsync(source, content);
            else _isResyncRequested = true;
        }
        catch (SourceException e)
        {
            await RecordSyncProblemAsync(source, new(e.Code, e.Message, time.GetUtcNow()) { Commit = e.Commit });
        }
    }

    /// <summary>Returns whether the commit was already imported, or was rejected recently with the same source settings.</summary>
    private bool IsCommitProcessed(RunbookSource source, SourceRevision revision) => IsCommitImported(source, revision)
        || (source.State is { Problem: { } problem } state && state.SourceVersion == source.Version
            && problem.Commit?.Id == revision.CommitId && time.GetUtcNow() - _lastFetchAt < RejectedCommitRetryInterval);

    private bool IsCommitImported(RunbookSource source, SourceRevision revision) =>
        source.State is { Problem: null } state && state.SourceVersion == source.Version && state.Commit?.Id == revision.CommitId
        && state.SignersDigest == source.ComputeSignersDigest() && state.Ref == revision.Ref;

    private async Task ImportAndRecordCommitAsync(RunbookSource source, CommitContent content)
    {
        var (result, hostCount, proposal) = await importer.ImportCommitAsync(source, content, _shutdown.Token);
        if (result.Problems is [var first, ..] problems)
        {
            var more = problems.Length > 1 ? $" (and {problems.Length - 1} more)" : "";
            var fileProblems = problems.Take(FileProblem.MaxPerCommit).ToImmutableArray();
            await RecordSyncProblemAsync(
                source, new("commit_invalid", first + more, time.GetUtcNow()) { Commit = content.Commit, Files = fileProblems });
            return;
        }

        if (result.Refusal is { } refusal)
        {
            await RecordSyncProblemAsync(source, new(refusal.Code, refusal.Detail, time.GetUtcNow()));
            return;
        }

        var state = new SourceState
        {
            Commit = content.Commit,
            Ref = content.Ref,
            Url = source.Url,
            SignersDigest = source.ComputeSignersDigest(),
            Runbooks = content.Files.Length,
            LeftOut = content.SkippedFiles,
            Warnings = await importer.ListWarningsAsync(source, content, result, _shutdown.Token),
            Hosts = hostCount,
            PolicyProposal = proposal,
        };
        var update = SourceSyncUpdate.ForAppliedCommit(source, state, result, content.IsHistoryRewritten, time.GetUtcNow());
        await store.SaveSyncStateAsync(source, update.State, update.Audit, update.Notifications);
        LogCommitImported(source.Name, source.Tenant.Value, content.Commit.Id, result.Stored.Length, result.Retired.Length);
    }

    private async Task RecordSyncProblemAsync(RunbookSource source, SourceProblem problem)
    {
        var update = SourceSyncUpdate.ForFailedSync(source, problem);
        if (update is null) return;
        LogCommitRejected(source.Name, source.Tenant.Value, problem.Code, problem.Detail);
        await store.SaveSyncStateAsync(source, update.State, update.Audit, update.Notifications);
    }

    [LoggerMessage(
        2611,
        LogLevel.Information,
        "Repository {Source} (tenant {TenantId}): synced {Commit}: {Stored} runbook(s) saved, {Retired} archived"
    )]
    private partial void LogCommitImported(string source, string tenantId, string commit, int stored, int retired);

    [LoggerMessage(
        2612,
        LogLevel.Warning,
        "Repository {Source} (tenant {TenantId}): sync failed; keeping the previously synced content: {Code}: {Problem}"
    )]
    private partial void LogCommitRejected(string source, string tenantId, string code, string problem);

    [LoggerMessage(2613, LogLevel.Warning, "Repository {Source} (tenant {TenantId}): sync failed and will be retried")]
    private partial void LogSyncFailed(Exception error, string source, string tenantId);
}
