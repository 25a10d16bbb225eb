using Cavra.Actors.Application.Operations;
using Cavra.Actors.Credentials;
using Cavra.Actors.Credentials.Leases;
using Cavra.Actors.Credentials.Memory;
using Cavra.Actors.Credentials.Sealed;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers.Channel;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Application.Credentials;

/// <summary>
/// Leases credentials to workers and records each lease in the ledger (docs/guides/credentials.md). Workers are not trusted, so a worker
/// gets only the credentials of its current step attempt, and only once. The order is: the session authorizes the request, the ledger
/// stores the lease, the value is decrypted, the session records the event, and the value is returned.
/// </summary>
public sealed partial class CredentialLeases(
    IGrainFactory grains,
    ICredentialStore store,
    ICredentialLedger ledger,
    SealedValues values,
    IAuditLog audit,
    LeaseMetrics metrics,
    TimeProvider time,
    ILogger<CredentialLeases> log
)
{
    /// <summary>The maximum lease duration, in seconds.</summary>
    public const int LongestSeconds = 300;

    /// <summary>
    /// Leases the credentials of a step attempt. The caller must dispose the granted leases. A refusal contains the error code for the
    /// worker.
    /// </summary>
    public async Task<(GrantedLeases? Granted, Refusal? Refusal)> Lease(WorkerId worker, CredentialRun run, string? traceId)
    {
        var session = grains.GetGrain<IExecutionSession>(run.SessionId.Value);
        var permit = await session.Credentials(worker, run);
        var (rows, refusal) = permit.Refusal is { } refused ? ([], refused) : await Rows(worker, run, permit);
        if (refusal is null && !await ledger.Grant(rows))
            refusal = Refusal.Of(ApiError.LeaseReplayed, "the credentials for this attempt were already issued, and are issued only once");
        if (permit.Tenant.Value is not null) await Audit(worker, permit, run, refusal, traceId);
        if (refusal is not null)
        {
            LogRefused(worker.Value, run.SessionId.Value, run.StepNumber, run.Attempt, refusal.Code);
            return (null, refusal);
        }

        return await Open(session, worker, permit.Environment, rows);
    }

    /// <summary>
    /// Applies a worker's lease updates in order. Updates for leases that have ended or belong to another worker are ignored.
    /// </summary>
    public async Task Note(WorkerId worker, CredentialRun run, ImmutableArray<LeaseNote> notes)
    {
        foreach (var note in notes)
        {
            // A lease ID starts with its assignment ID. Check it so that an update never reaches another session's grain.
            if (!note.LeaseId.StartsWith(run.AssignmentId.Value + "/", StringComparison.Ordinal))
                continue;
            if (await ledger.Note(worker, note, time.GetUtcNow()) is not { } row || row.SessionId != run.SessionId)
                continue;
            if (note is { News: LeaseChange.Leased, FetchMs: { } took })
                metrics.Fetched(note.VaultCluster ?? "vault", TimeSpan.FromMilliseconds(took));
            if (note.News is LeaseChange.Leased or LeaseChange.Revoked)
                await Tell(row, note.News == LeaseChange.Revoked);
            if (note.News is LeaseChange.Failed or LeaseChange.Unproven)
                LogNotGood(worker.Value, note.LeaseId, note.News, note.Detail ?? "");
        }
    }

    /// <summary>
    /// Reports a lease or its revocation to the session. Returns false if the session is unreachable or refuses the report, which is
    /// harmless if it has ended or moved on.
    /// </summary>
    public async Task<bool> Tell(CredentialLease row, bool revoked)
    {
        try
        {
            var receipts = await grains.GetGrain<IExecutionSession>(row.SessionId.Value).Report(row.WorkerId, [LeaseFrame.Of(row, revoked)]);
            return receipts[0].Accepted;
        }
        catch (Exception e) when (Outage.Is(e))
        {
            LogNotTold(e, row.LeaseId);
            return false;
        }
    }

    private async Task<(ImmutableArray<CredentialLease> Rows, Refusal? Refusal)> Rows(WorkerId worker, CredentialRun run, CredentialPermit permit)
    {
        var now = time.GetUtcNow();
        var rows = ImmutableArray.CreateBuilder<CredentialLease>(permit.Uses.Length);
        foreach (var use in permit.Uses)
        {
            // Read the credential again: it may have been removed or moved to another environment since the plan was created.
            var stored = await store.Find(permit.Tenant, use.Id, CancellationToken.None);
            if (stored.Count == 0) return ([], Refusal.Of(ApiError.UnknownCredential, $"credential {use.Id} no longer exists"));
            if (stored.FirstOrDefault(v => v.Scope == permit.Environment) is not { } known)
            {
                var environment = WireNames<TargetEnvironment>.Name(permit.Environment);
                return ([], Refusal.Of(ApiError.CredentialScope, $"credential {use.Id} no longer has a value for {environment}"));
            }

            var ttl = Math.Clamp(use.TtlSeconds, 1, LongestSeconds);
            var isLocal = known.Source == CredentialSource.Local;
            rows.Add(new CredentialLease
            {
                LeaseId = CredentialLease.IdOf(run.AssignmentId, run.StepNumber, run.Attempt, run.IsRollback, use.Id),
                Tenant = permit.Tenant,
                CredentialId = use.Id,
                CredentialVersion = known.Version,
                Source = known.Source,
                SessionId = run.SessionId,
                StepNumber = run.StepNumber,
                Attempt = run.Attempt,
                IsRollback = run.IsRollback,
                AssignmentId = run.AssignmentId,
                WorkerId = worker,
                State = isLocal ? LeaseState.Leased : LeaseState.Granted,
                TtlS = ttl,
                GrantedAt = now,
                LeasedAt = isLocal ? now : null,
                ExpiresAt = now + TimeSpan.FromSeconds(ttl),
            });
        }

        return (rows.DrainToImmutable(), null);
    }

    private async Task<(GrantedLeases? Granted, Refusal? Refusal)> Open(
        IExecutionSession session,
        WorkerId worker,
        TargetEnvironment environment,
        ImmutableArray<CredentialLease> rows
    )
    {
        var granted = new GrantedLeases();
        var problem = Refusal.Of(ApiError.StaleAssignment, "the run has already moved on from this step");
        try
        {
            foreach (var row in rows)
            {
                var started = time.GetTimestamp();
                var known = (await store.Find(row.Tenant, row.CredentialId, CancellationToken.None)).FirstOrDefault(v => v.Scope == environment);
                var value =
                    known is { Source: CredentialSource.Local } && known.Version == row.CredentialVersion
                        ? await values.Open(
                            SealedName.OfCredential(
                                row.Tenant.Value,
                                row.CredentialId,
                                WireNames<TargetEnvironment>.Name(known.Scope),
                                row.CredentialVersion
                            ),
                            CancellationToken.None
                        )
                        : null;
                granted.Add(
                    new GrantedLease(row.LeaseId, row.CredentialId, row.TtlS, row.Source, value)
                    {
                        VaultMount = known?.VaultMount,
                        VaultPath = known?.VaultPath,
                        VaultField = known?.VaultField,
                    }
                );
                if (row.Source == CredentialSource.Local)
                    metrics.Fetched("local", time.GetElapsedTime(started));
            }

            var frames = rows.Where(r => r.Source == CredentialSource.Local)
                .Select(r => (SessionFrame)LeaseFrame.Of(r, revoked: false))
                .ToImmutableArray();
            if (frames.IsEmpty || (await session.Report(worker, frames)).All(r => r.Accepted))
                return (granted, null);
        }
        catch (Exception e) when (e is SealedValueException or SecretMemoryException)
        {
            LogStore(e.Message);
            problem = Refusal.Of(ApiError.CredentialError, e.Message);
        }
        catch (Exception e) when (Outage.Is(e))
        {
            problem = Refusal.Of(ApiError.Unavailable, "the server could not read the run's state, so no credentials were issued");
        }

        granted.Dispose();
        foreach (var row in rows)
        {
            await ledger.End(row.LeaseId, LeaseState.Failed, "system", problem.Detail, time.GetUtcNow());
            await Tell(row, revoked: true);
        }

        return (null, problem);
    }

    private Task Audit(WorkerId worker, CredentialPermit permit, CredentialRun run, Refusal? refusal, string? traceId) =>
        audit.Write(
            new(
                time.GetUtcNow(),
                "worker:" + worker.Value,
                permit.Tenant,
                "credential.lease",
                FormattableString.Invariant($"{run.SessionId}/{run.StepNumber}"),
                refusal?.Code ?? "ok",
                null,
                traceId,
                FormattableString.Invariant($"{run.AssignmentId} attempt {run.Attempt}: {string.Join(", ", permit.Uses.Select(u => u.Id))}")
            ),
            CancellationToken.None
        );

    [LoggerMessage(
        5405,
        LogLevel.Warning,
        "Denied credentials to worker {WorkerId} for run {SessionId}, step {StepNumber}, attempt {Attempt}: {Code}"
    )]
    private partial void LogRefused(string workerId, long sessionId, int stepNumber, int attempt, string code);

    [LoggerMessage(5402, LogLevel.Warning, "Worker {WorkerId}, lease {LeaseId}: {News} {Detail}")]
    private partial void LogNotGood(string workerId, string leaseId, LeaseChange news, string detail);

    [LoggerMessage(5403, LogLevel.Warning, "Failed to notify the run about lease {LeaseId}; the update is recorded in the lease ledger")]
    private partial void LogNotTold(Exception error, string leaseId);

    [LoggerMessage(5404, LogLevel.Error, "Encrypted credential store error: {Problem}")]
    private partial void LogStore(string problem);
}
