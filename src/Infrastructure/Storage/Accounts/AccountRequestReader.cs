using Cavra.Actors.Accounts;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Rows;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Storage.Accounts;

/// <summary>Reads the audit log entries of service accounts and of AI agents acting for a user, together with the related runs.</summary>
internal sealed class AccountRequestReader(DatabaseExecutor database, IAuditSearch auditSearch) : IAccountRequestReader
{
    private const string SessionPrefix = "session:";

    /// <summary>The maximum number of audit entries to scan for the results of AI agent calls.</summary>
    private const int MaxScannedEntries = 100_000;

    /// <summary>How long after a call its result is searched for. Longer than any MCP tool waits.</summary>
    private static readonly TimeSpan MaxCallDuration = TimeSpan.FromMinutes(15);

    private const string SelectSessionsSql = """
        SELECT session_id, ticket_id, runbook_id, state, reason, source_reason FROM execution_sessions WHERE session_id = ANY ($2) AND tenant_id = $1
        """;

    private const string SelectByTraceSql = """
        SELECT trace_id, action, object, outcome FROM (
            SELECT * FROM audit_log WHERE tenant_id = $1 AND at >= $2 AND at <= $3 ORDER BY at, audit_id LIMIT $4) looked
        WHERE trace_id = ANY ($5) AND (object LIKE 'session:%' OR outcome <> 'ok') ORDER BY at, audit_id
        """;

    public async Task<Page<AccountCall>> ListRequestsAsync(
        TenantId tenant, string? account, bool? refused, int limit, string? cursor, CancellationToken cancellationToken)
    {
        var actor = account is null ? null : ServiceAccount.SubjectPrefix + account;
        var page = await auditSearch.SearchAsync(
            tenant, new() { Actor = actor, AutomationOnly = true, Refused = refused }, limit, cursor, cancellationToken);
        var results = await LoadCallResultsAsync(tenant, [.. page.Items.Where(IsAiAgentCall)], cancellationToken);
        // Omit calls that were denied, because the denial has its own audit entry.
        var entries = page.Items.Where(e => !results.Any(r => IsResultForCall(r, e) && r.Action == e.Action && r.Outcome != "ok"))
            .Select(e =>
                (Entry: e, Run: ParseSessionId(e.Object) ?? results.Where(r => IsResultForCall(r, e)).Select(r => ParseSessionId(r.Object)).Max()))
            .ToList();
        var ids = entries.Select(e => e.Run).OfType<long>().Distinct().ToArray();
        var sessions = ids.Length == 0 ? [] : await database.QueryAsTenantAsync(
            tenant,
            DatabaseExecutor.CreateCommand(SelectSessionsSql, tenant.Value, ids),
            DatabaseExecutor.CreateListReader(row => new RequestedRun(
                new(row.GetInt64(0)), row.GetString(1), row.GetString(2), WireNames<SessionState>.Parse(row.GetString(3)),
                row.GetStringOrNull(4) is { } reason ? WireNames<SessionReason>.Parse(reason) : null, row.GetStringOrNull(5))),
            cancellationToken);
        var byId = sessions.ToDictionary(r => r.SessionId.Value);
        return new([.. entries.Select(e => ToAccountCall(e.Entry, e.Run is { } id ? byId.GetValueOrDefault(id) : null))], page.NextCursor);
    }

    /// <summary>
    /// Loads the results of AI agent calls. The audit log records each result under the user's name, with the trace ID of the call.
    /// </summary>
    private async Task<IReadOnlyList<AiAgentCallResult>> LoadCallResultsAsync(
        TenantId tenant, ImmutableArray<AuditEntry> calls, CancellationToken cancellationToken)
    {
        if (calls.IsEmpty) return [];
        var (first, last) = (calls.Min(c => c.At), calls.Max(c => c.At) + MaxCallDuration);
        var traces = calls.Select(c => c.TraceId!).Distinct(StringComparer.Ordinal).ToArray();
        return await database.QueryAsTenantAsync(
            tenant,
            DatabaseExecutor.CreateCommand(SelectByTraceSql, tenant.Value, first.UtcDateTime, last.UtcDateTime, MaxScannedEntries, traces),
            DatabaseExecutor.CreateListReader(row => new AiAgentCallResult(row.GetString(0), row.GetString(1), row.GetString(2), row.GetString(3))),
            cancellationToken);
    }

    private static bool IsAiAgentCall(AuditEntry entry) =>
        entry is { Outcome: "ok", TraceId: not null } && AiAgentAuditFormat.GetClientId(entry) is not null;

    private static bool IsResultForCall(AiAgentCallResult result, AuditEntry entry) => IsAiAgentCall(entry) && result.TraceId == entry.TraceId;

    private static AccountCall ToAccountCall(AuditEntry entry, RequestedRun? run) => new()
    {
        At = entry.At,
        Account = AiAgentAuditFormat.GetClientId(entry) ?? entry.Actor[ServiceAccount.SubjectPrefix.Length..],
        Person = AiAgentAuditFormat.GetClientId(entry) is null ? null : entry.Actor,
        Action = entry.Action,
        Object = entry.Object,
        Outcome = entry.Outcome,
        Detail = entry.Outcome == "ok" && AiAgentAuditFormat.GetClientId(entry) is null ? null : entry.Detail,
        Run = run,
    };

    private static long? ParseSessionId(string auditObject) =>
        auditObject.StartsWith(SessionPrefix, StringComparison.Ordinal)
        && long.TryParse(auditObject.AsSpan(SessionPrefix.Length), NumberStyles.None, CultureInfo.InvariantCulture, out var id) ? id : null;

    private sealed record AiAgentCallResult(string TraceId, string Action, string Object, string Outcome);
}
