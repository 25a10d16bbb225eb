using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Threading.Channels;
using Cavra.Actors.Evidence.Anchors;
using Cavra.Actors.Evidence.Signing;
using Cavra.Actors.Identity;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Queries;
using Cavra.Actors.Silo.Lifetime;
using Cavra.Actors.Silo.Settings;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Silo.Evidence;

/// <summary>
/// Anchors the heads of event chains: all changed heads together once per interval, and single heads on demand. Each batch needs one write
/// and one fsync, never one per event. Heads that a previous process left unanchored are picked up after startup.
/// </summary>
internal sealed partial class EvidenceCheckpointService(
    SiloSettings settings,
    SiloIdentity place,
    SiloStorage storage,
    IEvidenceSigner signer,
    Meter meter,
    TimeProvider time,
    ILogger<EvidenceCheckpointService> log
) : BackgroundService, ICheckpointWriter
{
    private const int PageSize = 1000;
    private static readonly TimeSpan RecoveryOverlap = TimeSpan.FromMinutes(1);

    private readonly ConcurrentDictionary<SessionId, AnchoredHead> _pendingHeads = new();

    // The size is limited by the number of concurrent API requests, each of which anchors at most one batch of runs.
    private readonly Channel<CheckpointRequest> _requests = Channel.CreateUnbounded<CheckpointRequest>(new() { SingleReader = true });
    private readonly DataDirectory _data = new(place.DataDirectory);
    private AnchorFile? _file;
    private bool _isSigningDown;
    private volatile bool _isRestoreCheckDue = true;

    // When the oldest of the pending heads first failed to be written, in UTC ticks, or 0 if none has.
    private long _postponedAtTicks;

    /// <summary>Records a session's new chain head for the next checkpoint. Only the latest head is retained.</summary>
    public void RecordHead(AnchoredHead head) =>
        _pendingHeads.AddOrUpdate(
            head.Session,
            static (_, given) => given,
            static (_, known, given) => given.EventId > known.EventId ? given : known,
            head
        );

    /// <inheritdoc/>
    public async Task<AnchorLine> WriteCheckpointAsync(AnchoredHead head, CancellationToken cancellationToken)
    {
        var request = new CheckpointRequest(head, new(TaskCreationOptions.RunContinuationsAsynchronously));
        if (!_requests.Writer.TryWrite(request)) throw new IOException("Cannot write checkpoints: the server is stopping.");
        return await request.Completion.Task.WaitAsync(cancellationToken);
    }

    /// <inheritdoc/>
    public string FileName => Path.GetFileName(_file?.FilePath ?? "anchor.log");

    /// <inheritdoc/>
    public override Task StartAsync(CancellationToken cancellationToken)
    {
        // Fail startup if the anchor file cannot be opened: a server that cannot anchor evidence must not run.
        _file = AnchorFile.Open(_data);
        meter.CreateObservableGauge("evidence_checkpoint_postponed_seconds", GetPostponedSeconds,
            description: "Age of the oldest evidence checkpoint that this server could not sign or write; 0 if none is postponed");
        return base.StartAsync(cancellationToken);
    }

    /// <inheritdoc/>
    public override async Task StopAsync(CancellationToken cancellationToken)
    {
        _requests.Writer.TryComplete();
        await base.StopAsync(cancellationToken);
        // The file has one writer. If the loop is still running, the next start anchors the remaining heads.
        if (ExecuteTask is null or { IsCompleted: true }) await WriteCheckpointAsync([], includeChanged: true, cancellationToken);
    }

    /// <inheritdoc/>
    public override void Dispose()
    {
        _file?.Dispose();
        base.Dispose();
    }

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        await LoadUnanchoredHeadsAsync(stoppingToken);
        await CheckSigningKeyAsync(stoppingToken);
        storage.Storage.OnCommitsLost(() => _isRestoreCheckDue = true);
        await SignRestoresIfDueAsync(stoppingToken);
        using var timer = new PeriodicTimer(settings.CheckpointInterval, time);
        var nextTick = timer.WaitForNextTickAsync(stoppingToken).AsTask();
        var nextRequest = _requests.Reader.WaitToReadAsync(stoppingToken).AsTask();
        while (true)
        {
            if (await Task.WhenAny(nextTick, nextRequest) == nextTick)
            {
                if (!await nextTick) return;
                await WriteCheckpointAsync([], includeChanged: true, stoppingToken);
                await SignRestoresIfDueAsync(stoppingToken);
                nextTick = timer.WaitForNextTickAsync(stoppingToken).AsTask();
            }
            else
            {
                if (!await nextRequest) return;
                List<CheckpointRequest> batch = [];
                while (batch.Count < PageSize && _requests.Reader.TryRead(out var next)) batch.Add(next);
                // After a restart, only heads newer than the last anchor line are recovered. A new line must therefore include the heads
                // that Vault failed to sign.
                await WriteCheckpointAsync(batch, includeChanged: _isSigningDown, stoppingToken);
                nextRequest = _requests.Reader.WaitToReadAsync(stoppingToken).AsTask();
            }
        }
    }

    private double GetPostponedSeconds() => Volatile.Read(ref _postponedAtTicks) is var ticks and not 0
        ? TimeSpan.FromTicks(time.GetUtcNow().UtcTicks - ticks).TotalSeconds
        : 0;

    private async Task LoadUnanchoredHeadsAsync(CancellationToken cancellationToken)
    {
        var since = _file!.LastWrittenAt is { } last ? last - RecoveryOverlap - settings.CheckpointInterval : DateTimeOffset.UnixEpoch;
        var after = new SessionId(0);
        try
        {
            IReadOnlyList<ChainHead> page;
            do
            {
                page = await storage.Storage.ChainHeads.ListChangedSinceAsync(since, after, PageSize, cancellationToken);
                foreach (var head in page) RecordHead(new(head.Session, head.EventId, head.Hash));
                if (page.Count > 0) after = page[^1].Session;
            }
            while (page.Count == PageSize);
        }
        catch (StoreUnavailableException e)
        {
            LogHeadRecoveryFailed(e, since);
        }
    }

    // Publishes the current public key at startup, and reports a wrong Vault setting before the first run needs the key.
    private async Task CheckSigningKeyAsync(CancellationToken cancellationToken)
    {
        try
        {
            await signer.GetCurrentKeyAsync(cancellationToken);
        }
        catch (EvidenceSigningException e)
        {
            ReportSigningProblem(e.Message);
        }
    }

    private async Task SignRestoresIfDueAsync(CancellationToken cancellationToken)
    {
        if (!_isRestoreCheckDue) return;
        _isRestoreCheckDue = false;
        if (!await TrySignRestoresAsync(cancellationToken)) _isRestoreCheckDue = true;
    }

    /// <summary>Signs each new restore. The CLI cannot do that, because the key is encrypted in the database, or is in Vault.</summary>
    private async Task<bool> TrySignRestoresAsync(CancellationToken cancellationToken)
    {
        try
        {
            foreach (var restore in await storage.Storage.Restores.ListUnsignedAsync(cancellationToken))
            {
                // After a restart, only heads newer than the last line are recovered, so the pending ones come first.
                await WriteCheckpointAsync([], includeChanged: true, cancellationToken);
                if (Volatile.Read(ref _postponedAtTicks) != 0) return false;
                var key = await signer.GetCurrentKeyAsync(cancellationToken);
                _file ??= AnchorFile.Open(_data);
                var lines = await _file.AppendAsync(key, [[]], time.GetUtcNow(), cancellationToken, $"{restore.Id}: {restore.Summary}");
                await storage.Storage.Restores.RecordSignatureAsync(restore, lines[0].Text, cancellationToken);
            }

            return true;
        }
        catch (Exception e) when (e is StoreUnavailableException or EvidenceSigningException)
        {
            LogRestoreNotSigned(e.Message);
        }
        catch (Exception e) when (e is IOException or InvalidDataException)
        {
            LogRestoreNotSigned(e.Message);
            _file?.Dispose();
            _file = null;
        }

        return false;
    }

    private async Task WriteCheckpointAsync(List<CheckpointRequest> requests, bool includeChanged, CancellationToken cancellationToken)
    {
        List<AnchoredHead> heads = [];
        if (includeChanged)
        {
            foreach (var session in _pendingHeads.Keys)
                if (_pendingHeads.TryRemove(session, out var head)) heads.Add(head);
        }

        if (requests.Count == 0 && heads.Count == 0) return;
        try
        {
            _file ??= AnchorFile.Open(_data);
            var lines = await _file.AppendAsync(
                await signer.GetCurrentKeyAsync(cancellationToken),
                [.. requests.Select(a => ImmutableArray.Create(a.Head)), .. heads.Chunk(AnchorLine.MaxHeads).Select(ImmutableArray.Create)],
                time.GetUtcNow(),
                cancellationToken
            );
            if (_isSigningDown) LogSigningResumed(heads.Count);
            _isSigningDown = false;
            if (includeChanged) Volatile.Write(ref _postponedAtTicks, 0);
            for (var index = 0; index < requests.Count; index++)
                requests[index].Completion.TrySetResult(lines[index]);
        }
        catch (EvidenceSigningException e)
        {
            ReportSigningProblem(e.Message);
            RequeueHeadsAndFailRequests(heads, requests, e);
        }
        catch (OperationCanceledException e) when (cancellationToken.IsCancellationRequested)
        {
            RequeueHeadsAndFailRequests(heads, requests, new EvidenceSigningException("Evidence cannot be signed: the server is stopping.", e));
        }
        catch (Exception e) when (e is IOException or InvalidDataException)
        {
            // The write may have been partial, so reopen and reread the file before the next append.
            LogAnchorWriteFailed(e, heads.Count);
            _file?.Dispose();
            _file = null;
            RequeueHeadsAndFailRequests(heads, requests, e as IOException ?? new IOException(e.Message, e));
        }
    }

    private void RequeueHeadsAndFailRequests(List<AnchoredHead> heads, List<CheckpointRequest> requests, IOException error)
    {
        if (heads.Count > 0) Interlocked.CompareExchange(ref _postponedAtTicks, time.GetUtcNow().UtcTicks, 0);
        foreach (var head in heads) RecordHead(head);
        foreach (var request in requests) request.Completion.TrySetException(error);
    }

    private void ReportSigningProblem(string problem)
    {
        if (!_isSigningDown) LogSigningFailed(problem);
        _isSigningDown = true;
    }

    private sealed record CheckpointRequest(AnchoredHead Head, TaskCompletionSource<AnchorLine> Completion);

    [LoggerMessage(9500, LogLevel.Error, "Evidence checkpoints are postponed until signing works again. {Problem}")]
    private partial void LogSigningFailed(string problem);

    [LoggerMessage(9530, LogLevel.Warning, "Could not check for restores or sign them, and will try again. {Problem}")]
    private partial void LogRestoreNotSigned(string problem);

    [LoggerMessage(9501, LogLevel.Information, "Evidence signing has recovered. Wrote the postponed checkpoints for {Runs} runs.")]
    private partial void LogSigningResumed(int runs);

    [LoggerMessage(2211, LogLevel.Error,
        "Cannot write the evidence checkpoint file; the latest event hashes of {Heads} runs will be included in the next checkpoint")]
    private partial void LogAnchorWriteFailed(Exception error, int heads);

    [LoggerMessage(
        2212,
        LogLevel.Warning,
        "Could not read the event hashes written since {Since:o}. Runs with no further events will get a signed checkpoint when their evidence is requested"
    )]
    private partial void LogHeadRecoveryFailed(Exception error, DateTimeOffset since);
}
