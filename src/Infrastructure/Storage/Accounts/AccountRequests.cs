using Cavra.Actors.Accounts;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Storage.Connections;
using Cavra.Actors.Storage.Rows;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Storage.Accounts;

/// <summary>Reads the audit log entries of service accounts and of AI agents acting for a user, together with the related runs.</summary>
internal sealed class AccountRequests(DatabaseReads database, IAuditSearch log) : IAccountRequests
{
    private const string SessionPrefix = "session:";

    /// <summary>The maximum number of audit entries to scan for the results of AI agent calls.</summary>
    private const int MostLooked = 100_000;

    /// <summary>How long after a call its result is searched for. Longer than any MCP tool waits.</summary>
    private static readonly TimeSpan LongestCall = TimeSpan.FromMinutes(15);

    private const string SelectRuns = """
        SELECT session_id, ticket_id, runbook_id, state, reason, source_reason FROM execution_sessions WHERE session_id = ANY ($2) AND tenant_id = $1
        """;

    private const string SelectSameTrace = """
        SELECT trace_id, action, object, outcome FROM (
            SELECT * FROM audit_log WHERE tenant_id = $1 AND at >= $2 AND at <= $3 ORDER BY at, audit_id LIMIT $4) looked
        WHERE trace_id = ANY ($5) AND (object LIKE 'session:%' OR outcome <> 'ok') ORDER BY at, audit_id
        """;

    public async Task<Page<AccountCall>> List(
        TenantId tenant, string? account, bool? refused, int limit, string? cursor, CancellationToken cancellationToken)
    {
        var actor = account is null ? null : ServiceAccount.SubjectPrefix + account;
        var page = await log.Search(tenant, new() { Actor = actor, ByPrograms = true, Refused = refused }, limit, cursor, cancellationToken);
        var results = await Results(tenant, [.. page.Items.Where(IsCall)], cancellationToken);
        // Omit calls that were denied, because the denial has its own audit entry.
        var entries = page.Items.Where(e => !results.Any(r => IsOf(r, e) && r.Action == e.Action && r.Outcome != "ok"))
            .Select(e => (Entry: e, Run: SessionOf(e.Object) ?? results.Where(r => IsOf(r, e)).Select(r => SessionOf(r.Object)).Max()))
            .ToList();
        var ids = entries.Select(e => e.Run).OfType<long>().Distinct().ToArray();
        var runs = ids.Length == 0 ? [] : await database.AsTenantAsync(
            tenant,
            DatabaseReads.Sql(SelectRuns, tenant.Value, ids),
            DatabaseReads.ListOf(row => new RequestedRun(
                new(row.GetInt64(0)), row.GetString(1), row.GetString(2), WireNames<SessionState>.Parse(row.GetString(3)),
                row.TextOrNull(4) is { } reason ? WireNames<SessionReason>.Parse(reason) : null, row.TextOrNull(5))),
            cancellationToken);
        var byId = runs.ToDictionary(r => r.SessionId.Value);
        return new([.. entries.Select(e => Of(e.Entry, e.Run is { } id ? byId.GetValueOrDefault(id) : null))], page.NextCursor);
    }

    /// <summary>
    /// Loads the results of AI agent calls. The audit log records each result under the user's name, with the trace ID of the call.
    /// </summary>
    private async Task<IReadOnlyList<Result>> Results(TenantId tenant, ImmutableArray<AuditEntry> calls, CancellationToken cancellationToken)
    {
        if (calls.IsEmpty) return [];
        var (first, last) = (calls.Min(c => c.At), calls.Max(c => c.At) + LongestCall);
        var traces = calls.Select(c => c.TraceId!).Distinct(StringComparer.Ordinal).ToArray();
        return await database.AsTenantAsync(
            tenant,
            DatabaseReads.Sql(SelectSameTrace, tenant.Value, first.UtcDateTime, last.UtcDateTime, MostLooked, traces),
            DatabaseReads.ListOf(row => new Result(row.GetString(0), row.GetString(1), row.GetString(2), row.GetString(3))),
            cancellationToken);
    }

    private static bool IsCall(AuditEntry entry) => entry is { Outcome: "ok", TraceId: not null } && AgentCall.AgentOf(entry) is not null;

    private static bool IsOf(Result result, AuditEntry entry) => IsCall(entry) && result.TraceId == entry.TraceId;

    private static AccountCall Of(AuditEntry entry, RequestedRun? run) => new()
    {
        At = entry.At,
        Account = AgentCall.AgentOf(entry) ?? entry.Actor[ServiceAccount.SubjectPrefix.Length..],
        Person = AgentCall.AgentOf(entry) is null ? null : entry.Actor,
        Action = entry.Action,
        Object = entry.Object,
        Outcome = entry.Outcome,
        Detail = entry.Outcome == "ok" && AgentCall.AgentOf(entry) is null ? null : entry.Detail,
        Run = run,
    };

    private static long? SessionOf(string about) =>
        about.StartsWith(SessionPrefix, StringComparison.Ordinal)
        && long.TryParse(about.AsSpan(SessionPrefix.Length), NumberStyles.None, CultureInfo.InvariantCulture, out var id) ? id : null;

    private sealed record Result(string TraceId, string Action, string Object, string Outcome);
}
