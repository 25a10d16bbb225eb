using System.Collections.Concurrent;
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
internal sealed partial class Checkpoints(
    SiloSettings settings,
    SiloPlace place,
    SiloStorage storage,
    IEvidenceSigner signer,
    TimeProvider time,
    ILogger<Checkpoints> log
) : BackgroundService, ICheckpoints
{
    private const int PageSize = 1000;
    private static readonly TimeSpan Overlap = TimeSpan.FromMinutes(1);

    private readonly ConcurrentDictionary<SessionId, AnchoredHead> _changed = new();

    // The size is limited by the number of concurrent API requests.
    private readonly Channel<Asked> _asked = Channel.CreateUnbounded<Asked>(new() { SingleReader = true });
    private readonly DataDirectory _data = new(place.DataDirectory);
    private AnchorFile? _file;
    private bool _isSigningDown;

    /// <summary>Records a session's new chain head for the next checkpoint. Only the latest head is retained.</summary>
    public void Note(AnchoredHead head) =>
        _changed.AddOrUpdate(
            head.Session,
            static (_, given) => given,
            static (_, known, given) => given.EventId > known.EventId ? given : known,
            head
        );

    /// <inheritdoc/>
    public async Task<AnchorLine> Checkpoint(AnchoredHead head, CancellationToken cancellationToken)
    {
        var asked = new Asked(head, new(TaskCreationOptions.RunContinuationsAsynchronously));
        if (!_asked.Writer.TryWrite(asked)) throw new IOException("Cannot write checkpoints: the server is stopping.");
        return await asked.Answer.Task.WaitAsync(cancellationToken);
    }

    /// <inheritdoc/>
    public string FileName => Path.GetFileName(_file?.FilePath ?? "anchor.log");

    /// <inheritdoc/>
    public override Task StartAsync(CancellationToken cancellationToken)
    {
        // Fail startup if the anchor file cannot be opened: a server that cannot anchor evidence must not run.
        _file = AnchorFile.Open(_data);
        return base.StartAsync(cancellationToken);
    }

    /// <inheritdoc/>
    public override async Task StopAsync(CancellationToken cancellationToken)
    {
        _asked.Writer.TryComplete();
        await base.StopAsync(cancellationToken);
        // The file has one writer. If the loop is still running, the next start anchors the remaining heads.
        if (ExecuteTask is null or { IsCompleted: true }) await WriteAsync([], includeChanged: true, cancellationToken);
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
        await TakeUp(stoppingToken);
        await CheckKeyAsync(stoppingToken);
        using var tick = new PeriodicTimer(settings.Checkpoint, time);
        var ticked = tick.WaitForNextTickAsync(stoppingToken).AsTask();
        var asked = _asked.Reader.WaitToReadAsync(stoppingToken).AsTask();
        while (true)
        {
            if (await Task.WhenAny(ticked, asked) == ticked)
            {
                if (!await ticked) return;
                await WriteAsync([], includeChanged: true, stoppingToken);
                ticked = tick.WaitForNextTickAsync(stoppingToken).AsTask();
            }
            else
            {
                if (!await asked) return;
                List<Asked> now = [];
                while (now.Count < PageSize && _asked.Reader.TryRead(out var next)) now.Add(next);
                // After a restart, only heads newer than the last anchor line are recovered. A new line must therefore include the heads
                // that Vault failed to sign.
                await WriteAsync(now, includeChanged: _isSigningDown, stoppingToken);
                asked = _asked.Reader.WaitToReadAsync(stoppingToken).AsTask();
            }
        }
    }

    private async Task TakeUp(CancellationToken cancellationToken)
    {
        var since = _file!.Last is { } last ? last - Overlap - settings.Checkpoint : DateTimeOffset.UnixEpoch;
        var after = new SessionId(0);
        try
        {
            IReadOnlyList<ChainHead> page;
            do
            {
                page = await storage.Storage.ChainHeads.ChangedSince(since, after, PageSize, cancellationToken);
                foreach (var head in page) Note(new(head.Session, head.EventId, head.Hash));
                if (page.Count > 0) after = page[^1].Session;
            }
            while (page.Count == PageSize);
        }
        catch (StoreUnavailableException e)
        {
            LogNotTakenUp(e, since);
        }
    }

    // Publishes the current public key at startup, and reports a wrong Vault setting before the first run needs the key.
    private async Task CheckKeyAsync(CancellationToken cancellationToken)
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

    private async Task WriteAsync(List<Asked> asked, bool includeChanged, CancellationToken cancellationToken)
    {
        List<AnchoredHead> heads = [];
        if (includeChanged)
        {
            foreach (var session in _changed.Keys)
                if (_changed.TryRemove(session, out var head)) heads.Add(head);
        }

        if (asked.Count == 0 && heads.Count == 0) return;
        try
        {
            _file ??= AnchorFile.Open(_data);
            var lines = await _file.AppendAsync(
                await signer.GetCurrentKeyAsync(cancellationToken),
                [.. asked.Select(a => ImmutableArray.Create(a.Head)), .. heads.Chunk(AnchorLine.HeadLimit).Select(ImmutableArray.Create)],
                time.GetUtcNow(),
                cancellationToken
            );
            if (_isSigningDown) LogSigningResumed(heads.Count);
            _isSigningDown = false;
            for (var at = 0; at < asked.Count; at++)
                asked[at].Answer.TrySetResult(lines[at]);
        }
        catch (EvidenceSigningException e)
        {
            ReportSigningProblem(e.Message);
            Postpone(heads, asked, e);
        }
        catch (OperationCanceledException e) when (cancellationToken.IsCancellationRequested)
        {
            Postpone(heads, asked, new EvidenceSigningException("Evidence cannot be signed: the server is stopping.", e));
        }
        catch (Exception e) when (e is IOException or InvalidDataException)
        {
            // The write may have been partial, so reopen and reread the file before the next append.
            LogNotWritten(e, heads.Count);
            _file?.Dispose();
            _file = null;
            Postpone(heads, asked, e as IOException ?? new IOException(e.Message, e));
        }
    }

    private void Postpone(List<AnchoredHead> heads, List<Asked> asked, IOException error)
    {
        foreach (var head in heads) Note(head);
        foreach (var one in asked) one.Answer.TrySetException(error);
    }

    private void ReportSigningProblem(string problem)
    {
        if (!_isSigningDown) LogNotSigned(problem);
        _isSigningDown = true;
    }

    private sealed record Asked(AnchoredHead Head, TaskCompletionSource<AnchorLine> Answer);

    [LoggerMessage(9500, LogLevel.Error, "Evidence checkpoints are postponed until signing works again. {Problem}")]
    private partial void LogNotSigned(string problem);

    [LoggerMessage(9501, LogLevel.Information, "Evidence signing has recovered. Wrote the postponed checkpoints for {Runs} runs.")]
    private partial void LogSigningResumed(int runs);

    [LoggerMessage(2211, LogLevel.Error,
        "Cannot write the evidence anchor file; the latest event hashes of {Heads} runs will be included in the next checkpoint")]
    private partial void LogNotWritten(Exception error, int heads);

    [LoggerMessage(
        2212,
        LogLevel.Warning,
        "Could not read the event hashes written since {Since:o}. Inactive runs will be checkpointed when their evidence is requested"
    )]
    private partial void LogNotTakenUp(Exception error, DateTimeOffset since);
}
